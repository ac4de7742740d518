package kyc

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
)

func TestFacesOfTheOtherPackAreNotCalledUnsearchable(t *testing.T) {
	model, templates, only := "old", 9, 4
	report := describeGalleryReport(&api.GalleryReport{Ok: true, Templates: 10, OtherModels: only, ComparedByOtherModel: &only,
		MigrationModel: &model, MigrationTemplates: &templates})
	assert.Contains(t, report, "6 in the active pack's, 9 in the other's")
	assert.Contains(t, report, "4 faces only")
	assert.NotContains(t, report, "no gallery")
	stats := describeGallery(&api.Gallery{Blocklist: api.GalleryList{OtherModels: 5, ComparedByOtherModel: &only}})
	assert.Contains(t, stats, "4 faces more: searched")
	assert.Contains(t, stats, "1 face of other models")
}
