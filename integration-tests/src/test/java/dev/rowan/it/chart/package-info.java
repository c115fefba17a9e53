/**
 * Tests the Helm chart with Helm itself, with a kube-apiserver backed by Rowan, and with the
 * packaged server.
 */
@NullMarked
package dev.rowan.it.chart;

import org.jspecify.annotations.NullMarked;
