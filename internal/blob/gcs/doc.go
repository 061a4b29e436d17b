// Package gcs is a store for buckets of Google Cloud Storage. Their URLs are such as gs://bucket.
//
// Requests are authenticated with Application Default Credentials: the file that GOOGLE_APPLICATION_CREDENTIALS names,
// the file of gcloud, or the service account of the machine. If STORAGE_EMULATOR_HOST names an emulator, requests go
// there and are not authenticated. Parameters of the URL:
//
//	anonymous        true: requests are not authenticated; also access_id=-
//	universe_domain  the domain of another universe than googleapis.com
//
// The parameters access_id and private_key_path are accepted. They are needed only for signed URLs, which are not used
// here. So is grpc, because the objects are the same with both protocols.
package gcs
