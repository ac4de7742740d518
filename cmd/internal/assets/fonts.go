package assets

import "embed"

//go:embed built/fonts/*.zst
var fonts embed.FS

// Font returns the embedded font file with the given name, or ErrAsset if it is damaged. Fonts are not of type
// Asset, so that a program that needs only them does not link the models and libraries.
func Font(name string) ([]byte, error) {
	b, err := fonts.ReadFile("built/fonts/" + name + ".zst")
	if err != nil {
		return nil, err
	}
	return unpacked("fonts/"+name, b)
}
