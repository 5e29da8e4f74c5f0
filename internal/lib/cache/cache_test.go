package cache

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"testing"
)

func TestZeroValuesAreValues(t *testing.T) {
	c := New(Options[*int]{Max: 10})
	if _, ok := c.Get("a"); ok {
		t.Error("an empty cache has a value")
	}

	c.Set("a", nil)

	if got, ok := c.Get("a"); !ok || got != nil {
		t.Errorf("Get = %v, %v", got, ok)
	}

	if got := c.SetIfAbsent("a", new(int)); got != nil {
		t.Error("SetIfAbsent replaced a value")
	}

	c.Delete("a")

	if _, ok := c.Get("a"); ok {
		t.Error("a deleted key has a value")
	}
}

func TestLoad(t *testing.T) {
	c := New(Options[int]{Max: 10})
	c.Set("cached", 1)

	got, err := c.Load(t.Context(), []string{"cached", "new", "unknown"}, func(_ context.Context, keys []string) (map[string]int, error) {
		if slices.Contains(keys, "cached") {
			t.Errorf("read %v", keys)
		}

		return map[string]int{"new": 2}, nil
	})
	if err != nil || !maps.Equal(got, map[string]int{"cached": 1, "new": 2}) {
		t.Errorf("Load = %v, %v", got, err)
	}

	if value, _ := c.Get("new"); value != 2 {
		t.Error("Load stored nothing")
	}

	down := errors.New("down")
	if _, err := c.Load(t.Context(), []string{"other"}, func(context.Context, []string) (map[string]int, error) { return nil, down }); !errors.Is(err, down) {
		t.Errorf("Load = %v", err)
	}
}

func TestSizesAreLimited(t *testing.T) {
	c := New(Options[string]{Max: 100, Size: func(_, value string) uint32 { return uint32(len(value)) }})
	for i := range 100 {
		c.Set(strconv.Itoa(i), "ten bytes.")
	}

	entries := c.entries.(otterEntries)
	entries.CleanUp()

	if n := entries.EstimatedSize(); n == 0 || n > 10 {
		t.Errorf("the cache has %d entries", n)
	}
}
