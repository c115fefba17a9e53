/** Statistics on the size and write rate of each resource, such as pods. */
@NullMarked
package dev.rowan.store.resources;

import org.jspecify.annotations.NullMarked;
