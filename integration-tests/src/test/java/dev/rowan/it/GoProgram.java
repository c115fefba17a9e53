package dev.rowan.it;

/** A program that is built by the {@code go/build} script. */
public enum GoProgram {
  ETCD("etcd"),
  ETCDCTL("etcdctl"),
  ETCDUTL("etcdutl"),
  KUBE_APISERVER("kube-apiserver"),
  KUBE_APISERVER_1_36("kube-apiserver-1.36"),
  CLIENTCHECK("clientcheck"),
  SYNCCHECK("synccheck"),
  KUBECHECK("kubecheck"),
  KUBETYPES("kubetypes"),
  KINECHECK("kinecheck"),
  KINE("kine"),
  RULECHECK("rulecheck");

  final String file;

  GoProgram(String file) {
    this.file = file;
  }
}
