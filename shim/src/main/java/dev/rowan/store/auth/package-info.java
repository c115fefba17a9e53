/** Users, roles, permissions and tokens, and how they are stored. */
@NullMarked
package dev.rowan.store.auth;

import org.jspecify.annotations.NullMarked;
