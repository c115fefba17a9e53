/** One table of certificates, files and names, run against etcd and against Rowan. */
@NullMarked
package dev.rowan.it.tls;

import org.jspecify.annotations.NullMarked;
