/** The size and the write rate of each resource, such as all pods. */
@NullMarked
package dev.rowan.store.resources;

import org.jspecify.annotations.NullMarked;
