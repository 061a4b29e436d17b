// Package s3 is a store for buckets of Amazon S3 and of services with the same protocol. Their URLs are such as
// s3://bucket?region=eu-west-1.
//
// Credentials, the region and the endpoint are found where the AWS tools find them: the environment, the shared files
// with their profiles, a web identity, or the role of the container or the machine. Parameters of the URL take
// precedence:
//
//	region                        the region of the bucket
//	profile                       the profile of the shared files
//	role                          the ARN of a role to assume
//	anonymous                     true: requests are not signed
//	endpoint                      the address of a service that speaks the protocol of S3
//	use_path_style                true: the bucket is part of the path, not of the host name; also s3ForcePathStyle
//	hostname_immutable            true: as use_path_style, if there is an endpoint
//	disable_https                 true: HTTP instead of HTTPS, if there is no endpoint
//	accelerate                    true: the endpoint of S3 Transfer Acceleration
//	dualstack, fips               true: endpoints that have IPv6, or validated cryptography
//	ssetype, kmskeyid             server-side encryption of new objects: AES256, aws:kms or aws:kms:dsse, and its key
//	request_checksum_calculation  when_required: requests have no CRC-32, which some services refuse
//
// The parameters awssdk, rate_limiter_capacity and response_checksum_validation are accepted and have no effect.
package s3
