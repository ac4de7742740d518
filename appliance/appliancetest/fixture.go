package appliancetest

import (
	"sync"
	"time"

	"gatehouse/appliance"
)

// cache holds values that are costly to build, for all tests of a process. Tests must not modify them.
type cache[V any] struct {
	mu     sync.Mutex
	values map[string]V
}

// get returns the value for key, building it on first use. If build fails the test, nothing is stored.
func (c *cache[V]) get(key string, build func() V) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, ok := c.values[key]
	if !ok {
		v = build()
		if c.values == nil {
			c.values = map[string]V{}
		}
		c.values[key] = v
	}
	return v
}

var (
	modelConfigs cache[appliance.Config]
	contracts    cache[*contract]
	specimens    cache[[]byte]
	days         cache[time.Time]
)
