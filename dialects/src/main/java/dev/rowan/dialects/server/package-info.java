/** Code shared by the revision logs for PostgreSQL, MySQL and MariaDB. */
@NullMarked
package dev.rowan.dialects.server;

import org.jspecify.annotations.NullMarked;
