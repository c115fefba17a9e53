// Derives the kind, namespace and name of a Kubernetes object from its key.

import {call} from './api.js';

const REGISTRY = '/registry/';

/** The built-in Kubernetes kinds, with their kubectl short names. */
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

/** The storage paths of kinds that are not stored under their plural name. */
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

/** The prefixes of keys that change constantly and are rarely of interest. */
export const NOISE = ['events', 'leases', 'masterleases', 'peerserverleases'].map(path => `${REGISTRY}${path}/`);

/** kube-apiserver writes this key before each compaction. */
export const COMPACTION_KEY = 'compact_rev_key';

function plural(kind) {
  return kind.toLowerCase().replace(/s$/, 'se').replace(/([^aeiou])y$/, '$1ie') + 's';
}

/**
 * Parses an object's key or a resource's prefix, and returns null for any other key. The key of a custom
 * resource contains only the plural name, which is then used as the kind.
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

/**
 * Returns the Kubernetes resources in the store as {kind, prefix}, or none if the user isn't allowed to list
 * them.
 */
export async function storedKinds() {
  const {resources = []} = await call('history/resources', {}).catch(() => ({}));
  return resources.map(each => objectOf(atob(each.prefix ?? ''))).filter(Boolean)
    .map(({kind, folder}) => ({kind, prefix: folder}))
    .sort((one, other) => one.kind.localeCompare(other.kind));
}

/**
 * Returns the prefix for a resource name as kubectl accepts it, or undefined if the store has no such
 * resource.
 */
export async function prefixOf(text) {
  const word = text.toLowerCase();
  return (await storedKinds()).find(({kind}) => [
    kind.toLowerCase(), plural(kind), kind.split('.')[0], KINDS.find(each => each.kind === kind)?.short,
  ].some(name => name === word || name === plural(word)))?.prefix;
}

/**
 * Returns the owners listed in an object's YAML. Each has either its key or a prefix under which to search
 * for its name.
 */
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

/** Returns the values in a Secret's YAML as [name, bytes] pairs, or an empty list for other objects. */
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
      // Skip values that aren't valid base64. They are still visible in the YAML.
    }
  }
  return values;
}
