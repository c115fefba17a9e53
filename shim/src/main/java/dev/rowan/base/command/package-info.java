/** What commands and long transfers share: their failure, their progress and temporary files. */
@NullMarked
package dev.rowan.base.command;

import org.jspecify.annotations.NullMarked;
