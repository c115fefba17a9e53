package main

import (
	"slices"
	"testing"
)

func TestSizesAreMeasuredOnceInAscendingOrder(t *testing.T) {
	if counts, err := parseCounts("45000,9000,45000"); err != nil || !slices.Equal(counts, []int{9000, 45000}) {
		t.Errorf("got %v, %v", counts, err)
	}
	for _, text := range []string{"0", "30k", "1,", "-5"} {
		if _, err := parseCounts(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
