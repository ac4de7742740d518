package pack

// The false match rates between which thumbnails are calibrated, and the one that applies unless a tenant sets its own.
const (
	HighestThumbnailFMR = 1e-2
	DefaultThumbnailFMR = 1e-3
	LowestThumbnailFMR  = 1e-4
)

// ThumbnailThreshold returns the similarity at which a face matches a portrait of 60 pixels, such as Aadhaar's, with a false
// match rate. ok is false if that rate was not measured for the template space; it is never extrapolated. The figures are those of
// 'eval thumbnails'. They are not in the packs, because a released pack does not change.
func ThumbnailThreshold(embeddingID string, fmr float64) (threshold float64, ok bool) {
	scores, ok := map[string][3]float64{
		// The first pack is left out, because it missed its rates on the people who were held out.
		"gatehouse-default-2/b192+sface128":      {0.3524, 0.4226, 0.4810},
		"gatehouse-default-3/mesh+b192+sface128": {0.3520, 0.4212, 0.4788},
	}[embeddingID]
	if !ok || fmr < LowestThumbnailFMR {
		return 0, false
	}
	points := []RatePoint{{scores[0], HighestThumbnailFMR}, {scores[1], DefaultThumbnailFMR}, {scores[2], LowestThumbnailFMR}}
	return RateTable{SafetyFactor: 1, FMR: points}.threshold(fmr), true
}
