package onnx

// Cores returns the maximum number of concurrent inferences on the CPU.
func (r *Runtime) Cores() int {
	r.workers.mu.Lock()
	defer r.workers.mu.Unlock()
	return r.workers.count
}

// SetCores changes Config.Workers. Inferences beyond the new limit finish, and no other starts until they have.
func (r *Runtime) SetCores(n int) { r.workers.resize(n) }

func (w *workerPool) resize(count int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count = count
	w.grantSlots()
}

// DeviceNames returns the devices that run the models, as --device names them.
func (r *Runtime) DeviceNames() (names []string) {
	gpus := r.gpus()
	if len(gpus) == 0 || r.both.Load() {
		names = append(names, "cpu")
	}
	for _, c := range gpus {
		names = append(names, c.Name())
	}
	return names
}
