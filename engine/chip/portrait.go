package chip

// Portrait returns the first picture of DG2 without any proof. It is for showing a chip that Verify has judged before.
func (f Files) Portrait() ([]byte, error) { return parsePortrait(f.Data[DG2]) }
