/** Databases, ports, disks and processes for the tests of all modules. */
@NullMarked
package dev.rowan.harness;

import org.jspecify.annotations.NullMarked;
