/** Prints Kubernetes objects as YAML, as changes and as manifests. */
@NullMarked
package dev.rowan.features.history.kubernetes;

import org.jspecify.annotations.NullMarked;
