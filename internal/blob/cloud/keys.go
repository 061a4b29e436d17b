package cloud

import (
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"cloud.google.com/go/storage"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	gocloud "gocloud.dev/blob"
)

// escaped matches a character that gocloud has escaped in a key, such as "__0x25__" for "%". It escapes only ASCII.
var escaped = regexp.MustCompile(`__0x[0-7]?[0-9a-f]__`)

// restoreKeys undoes gocloud's escaping in the URL of a request that is not signed yet. slash is how the service
// expects the "/" of a key in a path.
func restoreKeys(u *url.URL, slash string) {
	if path := u.EscapedPath(); escaped.MatchString(path) {
		u.RawPath = unescape(path, func(c string) string { return strings.ReplaceAll(url.QueryEscape(c), "%2F", slash) })
		u.Path = unescape(u.Path, func(c string) string { return c })
	}
	parameters := strings.Split(u.RawQuery, "&")
	for i, p := range parameters {
		if strings.HasPrefix(p, "prefix=") {
			parameters[i] = unescape(p, url.QueryEscape)
		}
	}
	u.RawQuery = strings.Join(parameters, "&")
}

// unescape replaces each escaped character of a text by what encode returns for it.
func unescape(text string, encode func(character string) string) string {
	return escaped.ReplaceAllStringFunc(text, func(match string) string {
		code, _ := strconv.ParseUint(strings.Trim(match, "_"), 0, 8) // the pattern allows only valid numbers
		return encode(string(rune(code)))
	})
}

// storedKey returns the key of a listed object as the service has it. In o.Key, gocloud has unescaped it.
func storedKey(o *gocloud.ListObject) string {
	var (
		s3Object    types.Object
		s3Folder    types.CommonPrefix
		azureObject container.BlobItem
		azureFolder container.BlobPrefix
		google      storage.ObjectAttrs
	)
	switch {
	case o.As(&s3Object):
		return *s3Object.Key
	case o.As(&s3Folder):
		return *s3Folder.Prefix
	case o.As(&azureObject):
		return *azureObject.Name
	case o.As(&azureFolder):
		return *azureFolder.Name
	}
	o.As(&google)
	return google.Name + google.Prefix // one is empty
}
