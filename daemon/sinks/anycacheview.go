package sinks

import (
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/views"
)

// AnyCacheView is a view that may have no cache section. Its store in Redis can only list generations.
type AnyCacheView struct{ cache.View }

// Cache implements cache.View.
func (AnyCacheView) Cache() *views.CacheOptions { return &views.CacheOptions{} }
