/** TLS contexts from files, and the checks of clients' and members' certificates. */
@NullMarked
package dev.rowan.net.tls;

import org.jspecify.annotations.NullMarked;
