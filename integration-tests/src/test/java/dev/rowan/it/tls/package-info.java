/**
 * A table of TLS test cases (certificates, PEM files and host names) that runs against both etcd
 * and Rowan.
 */
@NullMarked
package dev.rowan.it.tls;

import org.jspecify.annotations.NullMarked;
