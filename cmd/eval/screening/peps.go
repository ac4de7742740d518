package screening

// WritePEPs writes two days' versions of a list of n invented office holders, as FollowTheMoney JSON.
func WritePEPs(paths [2]string, n int, seed uint64) error {
	w, err := newWriter(seed)
	if err == nil {
		_, _, err = w.writePEPs(paths, n)
	}
	return err
}
