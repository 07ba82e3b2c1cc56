package merge

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func BenchmarkMerge(b *testing.B) {
	for _, format := range []string{"yaml", "json", "properties", "toml"} {
		for _, sections := range []int{10, 100, 1000} {
			random := rand.New(rand.NewPCG(1, 0))
			var base model
			for n := range sections {
				base.sections = append(base.sections, newGroup(fmt.Sprint("s", n), random))
			}
			mine := model{sections: base.sections[1:]}
			theirs := model{sections: slices.Clone(base.sections)}
			theirs.sections[sections-1].fields = []field{{"timeout", 90}}
			v := Versions{base.text(format), mine.text(format), theirs.text(format)}
			b.Run(fmt.Sprint(format, "/", sections), func(b *testing.B) {
				b.SetBytes(int64(len(v.Base)))
				for b.Loop() {
					if _, err := Merge(b.Context(), format, v, nil); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
