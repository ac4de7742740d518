package watch

import "time"

// RecordLatency records a write without a disk.
func (d *DiskProbe) RecordLatency(took time.Duration) { d.recordLatency(took) }
