// What the key of a Kubernetes object says: its kind, its namespace and its name.

import {call} from './api.js';

const REGISTRY = '/registry/';

/** Kubernetes' own kinds, with kubectl's short names. */
const NAMESPACED = `ConfigMap:cm ControllerRevision CronJob:cj CSIStorageCapacity DaemonSet:ds Deployment:deploy
  Endpoints:ep EndpointSlice Event:ev HorizontalPodAutoscaler:hpa Ingress:ing Job Lease LimitRange:limits
  NetworkPolicy:netpol PersistentVolumeClaim:pvc Pod:po PodDisruptionBudget:pdb PodTemplate ReplicaSet:rs
  ReplicationController:rc ResourceClaim ResourceClaimTemplate ResourceQuota:quota Role RoleBinding Secret
  Service:svc ServiceAccount:sa StatefulSet:sts`;
const CLUSTER_WIDE = `APIService CertificateSigningRequest:csr ClusterRole ClusterRoleBinding ClusterTrustBundle CSIDriver
  CSINode CustomResourceDefinition:crd DeviceClass FlowSchema IngressClass IPAddress MutatingAdmissionPolicy
  MutatingAdmissionPolicyBinding MutatingWebhookConfiguration Namespace:ns Node:no PersistentVolume:pv PriorityClass:pc
  PriorityLevelConfiguration ResourceSlice RuntimeClass ServiceCIDR StorageClass:sc ValidatingAdmissionPolicy
  ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration VolumeAttachment VolumeAttributesClass`;

/** The paths of kinds that are not stored under their plural. */
const MOVED = {
  Node: 'minions', Service: 'services/specs', Endpoints: 'services/endpoints', Ingress: 'ingress',
  ReplicationController: 'controllers', APIService: 'apiregistration.k8s.io/apiservices',
  CustomResourceDefinition: 'apiextensions.k8s.io/customresourcedefinitions',
};

const OWN_GROUP = /^(|apps|batch|policy|autoscaling|[a-z.]+\.k8s\.io)$/;

const KINDS = [NAMESPACED, CLUSTER_WIDE].flatMap(list => list.split(/\s+/).map(each => {
  const [kind, short] = each.split(':');
  return {kind, short, path: MOVED[kind] ?? plural(kind), namespaced: list === NAMESPACED};
}));
const BY_PATH = new Map(KINDS.map(each => [each.path, each]));

/** Keys that change all the time, and say little. */
export const NOISE = ['events', 'leases', 'masterleases', 'peerserverleases'].map(path => `${REGISTRY}${path}/`);

/** kube-apiserver writes this key before each compaction. */
export const COMPACTION_KEY = 'compact_rev_key';

function plural(kind) {
  return kind.toLowerCase().replace(/s$/, 'se').replace(/([^aeiou])y$/, '$1ie') + 's';
}

/**
 * The parts of an object's key, or of a resource's prefix; null for other keys. The key of a custom
 * resource has only its plural, which then stands in for the kind.
 */
export function objectOf(key) {
  const found = /^(.{0,200}?\/registry\/)((?:services|[^/.]+\.[^/]+)\/[^/]+|[^/]+)\/(?:([^/]+)\/)?([^/]{0,253})$/.exec(key);
  if (!found) {
    return null;
  }
  const [, registry, path, namespace = '', name] = found;
  const kind = BY_PATH.get(path)?.kind ?? path.split('/').reverse().join('.');
  return {registry, folder: `${registry}${path}/`, kind, namespace, name};
}

/** The resources of Kubernetes that the store has, as {kind, prefix}. None if the user may not list them. */
export async function storedKinds() {
  const {resources = []} = await call('history/resources', {}).catch(() => ({}));
  return resources.map(each => objectOf(atob(each.prefix ?? ''))).filter(Boolean)
    .map(({kind, folder}) => ({kind, prefix: folder}))
    .sort((one, other) => one.kind.localeCompare(other.kind));
}

/** The prefix of a resource that somebody has named as for kubectl; undefined if the store has none. */
export async function prefixOf(text) {
  const word = text.toLowerCase();
  return (await storedKinds()).find(({kind}) => [
    kind.toLowerCase(), plural(kind), kind.split('.')[0], KINDS.find(each => each.kind === kind)?.short,
  ].some(name => name === word || name === plural(word)))?.prefix;
}

/** The owners in an object's YAML. Each has its key, or a folder in which to search for its name. */
export function ownersOf(key, yaml) {
  const object = objectOf(key);
  const block = object && /^ {2}ownerReferences:\n((?: {2}[- ] .*\n){1,200})/m.exec(yaml)?.[1];
  return (block ?? '').split(/^ {2}-/m).slice(1).map(reference => {
    const field = name => new RegExp(`^ +${name}: "?([^"\\n]*)`, 'm').exec(reference)?.[1] ?? '';
    const [kind, name, group] = [field('kind'), field('name'), field('apiVersion').replace(/\/?[^/]*$/, '')];
    const own = OWN_GROUP.test(group) && KINDS.find(each => each.kind === kind);
    return own
      ? {kind, name, key: `${object.registry}${own.path}/${own.namespaced ? object.namespace + '/' : ''}${name}`}
      : {kind, name, folder: `${object.registry}${group}/`};
  });
}

/** The values in the YAML of a Secret as [name, bytes]; none for other objects. */
export function secretValues(yaml) {
  const start = /^kind: Secret$/m.test(yaml) ? yaml.search(/^data:$/m) : -1;
  const values = [];
  for (const line of start < 0 ? [] : yaml.slice(start).split('\n').slice(1)) {
    const [name, digits] = line.replaceAll('"', '').trim().split(/: ?/);
    if (!line.startsWith('  ')) {
      break;
    }
    try {
      values.push([name, atob(digits)]);
    } catch {
      // The YAML shows what isn't base64.
    }
  }
  return values;
}
