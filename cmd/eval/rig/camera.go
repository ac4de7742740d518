package rig

// CameraShot is a real picture, with a model-labelled surname that shows whether the peer has read it.
type CameraShot struct{ File, Surname string }

// CameraPassports returns the passports on which speed is measured.
func CameraPassports() []CameraShot {
	return []CameraShot{
		{"colour/41-1.jpg", "TEST"},
		{"copies/aze_passport-00.cg0001-000021.jpg", "ABDULLAYEV"},
		{"copies/aze_passport-02.cg0002-000011.jpg", "AGALAROV"},
		{"copies/srb_passport-00.cg0002-000037.jpg", "VELIMIROVIC"},
		{"copies/srb_passport-03.cg0001-000613.jpg", "NESTOROVSKI"},
	}
}

// CameraCards returns card fronts, of which the first is a driving licence.
func CameraCards() []CameraShot {
	return []CameraShot{
		{"colour/02-4.jpg", "MUSTERFRAU"},
		{"colour/04-3.jpg", "MUSTERFRAU"},
		{"colour/14-1.jpg", "MUSTERMANN"},
		{"colour/26-3.jpg", "UZORAK"},
		{"colour/43-5.jpg", "ACAR"},
	}
}
