/** Group commit: queues commands, and commits them in batches. */
@NullMarked
package dev.rowan.store.commit;

import org.jspecify.annotations.NullMarked;
