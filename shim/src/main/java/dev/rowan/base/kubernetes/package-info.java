/** Objects of Kubernetes: what kube-apiserver stores, as YAML and as manifests. */
@NullMarked
package dev.rowan.base.kubernetes;

import org.jspecify.annotations.NullMarked;
