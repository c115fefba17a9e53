/** The revision log in a MySQL or MariaDB database, to which any number of instances can append. */
@NullMarked
package dev.rowan.dialects.mysql;

import org.jspecify.annotations.NullMarked;
