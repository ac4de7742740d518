package terminal

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/chip"
)

// script is a relay that expects exactly these commands, each followed by its answer.
type script []string

func (s *script) Exchange(_ context.Context, commands [][]byte) (answers [][]byte, err error) {
	for _, command := range commands {
		if len(*s) == 0 || !bytes.Equal(command, fromHex((*s)[0])) {
			return nil, fmt.Errorf("the command %X is not in the example", command)
		}
		answers = append(answers, fromHex((*s)[1]))
		*s = (*s)[2:]
	}
	return answers, nil
}

func fromHex(text string) []byte {
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		panic(err)
	}
	return b
}

// example returns a session whose random bytes are those of a worked example. The library has no other way to be given them.
func example(t *testing.T, a Access, random []byte, exchanges *script) *session {
	t.Helper()
	before := rand.Reader
	rand.Reader = bytes.NewReader(random)
	t.Cleanup(func() { rand.Reader = before })
	password, err := a.password()
	require.NoError(t, err)
	return &session{ctx: t.Context(), relay: exchanges, password: password, piece: shortPiece}
}

// The numbers are those of Doc 9303-11, appendix D. Its three protected commands go in one batch here.
func TestTheWorkedExampleOfBAC(t *testing.T) {
	exchanges := &script{
		"00A4040C07 A0000002471001", "9000",
		"0084000008", "4608F91988702212 9000",
		"0082000028 72C29C2371CC9BDB65B779B8E8D37B29ECC154AA56A8799FAE2F498F76ED92F2 5F1448EEA8AD90A7 28",
		"46B9342A41396CD7386BF5803104D7CEDC122B9132139BAF2EEDC94EE178534F 2F2D235D074D7449 9000",
		"0CA4020C15 8709016375432908C044F6 8E08BF8B92D635FF24F8 00", "99029000 8E08FA855A5D4C50A8ED 9000",
		"0CB000000D 970104 8E08ED6705417E96BA55 00", "8709019FF0EC34F9922651 99029000 8E08AD55CC17140B2DED 9000",
		"0CB000040D 970112 8E082EA28A70F3C7B535 00", "871901FB9235F4E4037F2327DCC8964F1F9B8C30F42C8E2FFF224A 99029000 8E08C8B2787EAEA07D74 9000",
	}
	s := example(t, Access{Number: "L898902C", Birth: "690806", Expiry: "940623"}, fromHex("781723860C06C226 0B795240CB7049B01C19B33E32804F0B"), exchanges)
	require.NoError(t, s.open())
	answers, err := s.send(selectFile(0x011e), piece{length: 4}.command(), piece{offset: 4, length: 18}.command())
	require.NoError(t, err)
	require.Equal(t, fromHex("60145F0104303130365F36063034303030305C026175"), slices.Concat(answers[1].Data, answers[2].Data))
}

// The numbers are those of Doc 9303-11, appendix G.1: the generic mapping on brainpoolP256r1, with AES-128.
func TestTheWorkedExampleOfPACE(t *testing.T) {
	exchanges := &script{
		"0022C1A40F 800A04007F00070202040202 830101", "9000",
		"1086000002 7C00 00", "7C12 8010 95A3A016522EE98D01E76CB6B98B42C3 9000",
		"1086000045 7C43 8141 04 7ACF3EFC982EC45565A4B155129EFBC74650DCBFA6362D896FC70262E0C2CC5E" +
			"544552DCB6725218799115B55C9BAA6D9F6BC3A9618E70C25AF71777A9C4922D 00",
		"7C43 8241 04 824FBA91C9CBE26BEF53A0EBE7342A3BF178CEA9F45DE0B70AA601651FBA3F57" +
			"30D8C879AAA9C9F73991E61B58F4D52EB87A0A0C709A49DC63719363CCD13C54 9000",
		"1086000045 7C43 8341 04 2DB7A64C0355044EC9DF190514C625CBA2CEA48754887122F3A5EF0D5EDD301C" +
			"3556F3B3B186DF10B857B58F6A7EB80F20BA5DC7BE1D43D9BF850149FBB36462 00",
		"7C43 8441 04 9E880F842905B8B3181F7AF7CAA9F0EFB743847F44A306D2D28C1D9EC65DF6DB" +
			"7764B22277A2EDDC3C265A9F018F9CB852E111B768B326904B59A0193776F094 9000",
		"008600000C 7C0A 8508 C2B0BD78D94BA866 00", "7C0A 8608 3ABB9674BCE93C08 9000",
	}
	keys := fromHex("7F4EF07B9EA82FD78AD689B38D0BC78CF21F249D953BC46F4C6E19259C010F99 A73FB703AC1436A18E0CFA5ABB3F7BEC7A070E7A6788486BEE230C4A22762595")
	keys[1] ^= 0x42 // as elliptic.GenerateKey does to each key
	keys[32+1] ^= 0x42
	s := example(t, Access{Number: "T22000129", Birth: "640812", Expiry: "101031"}, keys, exchanges)
	infos, err := chip.ParseSecurityInfos(fromHex("3114 3012 060A04007F00070202040202 020102 02010D"))
	require.NoError(t, err)
	s.offered = infos.PACE
	variant, ok := s.bestPACE(false)
	require.True(t, ok, "the example's variant is usable")
	_, err = s.runPACE(variant, nil)
	require.NoError(t, err)
	require.Equal(t, fromHex("F5F0E35C0D7161EE6724EE513A0D9A7F"), s.nfc.SM.GetKsEnc())
}
