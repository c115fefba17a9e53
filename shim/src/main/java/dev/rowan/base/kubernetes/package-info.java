/** Decodes the objects that kube-apiserver stores, and prints them as YAML or as manifests. */
@NullMarked
package dev.rowan.base.kubernetes;

import org.jspecify.annotations.NullMarked;
