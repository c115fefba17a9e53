/** Decodes the objects that kube-apiserver stores. */
@NullMarked
package dev.rowan.base.kubernetes;

import org.jspecify.annotations.NullMarked;
