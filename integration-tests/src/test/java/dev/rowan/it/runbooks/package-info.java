/** The runbooks of docs/quorum.md, followed word for word with the flags of the systemd unit. */
@NullMarked
package dev.rowan.it.runbooks;

import org.jspecify.annotations.NullMarked;
