package httpapi

import (
	"math"
	"strconv"

	"rollcall/naming"
)

// Sizes of a page.
const (
	defaultPageV1 = 20
	defaultPageV3 = 100
	maxPage       = 500 // of v2
)

// page reads pageNo and pageSize of v1 and v2. A page below 1 is the first.
func (q *request) page(size int64) (int64, int64, error) {
	no, err := q.Integer("pageNo", 1)
	if err != nil {
		return 0, 0, err
	}
	if size, err = q.Integer("pageSize", size); err != nil {
		return 0, 0, err
	}
	if size < 0 {
		return 0, 0, negativePage(size)
	}
	return max(no, 1), size, nil
}

// negativePage is the protocol's error for a negative size.
func negativePage(size int64) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "pageSize", Text: "fromIndex(0) > toIndex(" + strconv.FormatInt(size, 10) + ")"}
}

// paged returns the elements of a page, of which there may be none.
func paged[T any](list []T, no, size int64) []T {
	if size <= 0 || no-1 > math.MaxInt64/size {
		return nil
	}
	first := min((no-1)*size, int64(len(list)))
	return list[first : first+min(size, int64(len(list))-first)]
}

// pageV3 encodes the page of a list that a request of v3 asks for.
func pageV3[T any](q *request, list []T, element func(T) raw) (raw, error) {
	no, size, err := q.pageV3()
	if err != nil {
		return nil, err
	}
	return encodePageV3(array(paged(list, no, size), element), int64(len(list)), no, size), nil
}

// pageV3 reads pageNo and pageSize of v3.
func (q *request) pageV3() (no, size int64, err error) {
	no, size = 1, defaultPageV3
	for _, p := range [...]struct {
		name  string
		value *int64
	}{{"pageNo", &no}, {"pageSize", &size}} {
		if *p.value, err = q.Integer(p.name, *p.value); err != nil {
			return 0, 0, err
		}
		if *p.value < 1 {
			return 0, 0, &naming.InvalidError{
				Fault: naming.FaultValue, Field: p.name,
				Text: "Required parameter '" + p.name + "' should be positive integer, current is " + strconv.FormatInt(*p.value, 10),
			}
		}
	}
	return no, size, nil
}

// encodePageV3 encodes the items of one page of a list of count elements.
func encodePageV3(items raw, count, no, size int64) raw {
	pages := (count + size - 1) / size
	if size > count {
		pages = min(count, 1)
	}
	return object("totalCount", count, "pageNumber", no, "pagesAvailable", pages, "pageItems", items)
}
