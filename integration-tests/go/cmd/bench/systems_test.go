package main

import (
	"slices"
	"testing"
)

func TestOnlyOverridesTheDefaultsAndKeepsTheOrder(t *testing.T) {
	defer func() { *only, *earlier = "", "" }()
	*only, *earlier = "before-sqlite,etcd", "old"
	chosen, err := choose(systems(), "rowan-sqlite")
	if want := []string{"etcd", "before-sqlite"}; err != nil || !slices.Equal(namesOf(chosen), want) {
		t.Errorf("chose %v, %v; want %v", chosen, err, want)
	}
}

func TestAnEarlierRowanNeedsItsCheckout(t *testing.T) {
	defer func() { *only = "" }()
	*only = "before-sqlite"
	if chosen, err := choose(systems()); err == nil {
		t.Errorf("chose %v", chosen)
	}
}
