package aws

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
)

// No test of addresses sends a request.

func TestEndpoints(t *testing.T) {
	isolate(t)
	for _, test := range []struct {
		open                           openFunc
		address, given, endpoint, path string
		region                         string
	}{
		{OpenSQS, "https://sqs.eu-central-1.amazonaws.com/123456789012/orders", "", "https://sqs.eu-central-1.amazonaws.com/", "https://sqs.eu-central-1.amazonaws.com/123456789012/orders", "eu-central-1"},
		{OpenSQS, "https://vpce-1-2.sqs.eu-west-1.vpce.amazonaws.com/123456789012/orders", "", "https://vpce-1-2.sqs.eu-west-1.vpce.amazonaws.com/", "https://vpce-1-2.sqs.eu-west-1.vpce.amazonaws.com/123456789012/orders", "eu-west-1"},
		{OpenSQS, "https://eu-west-2.queue.amazonaws.com/123456789012/orders", "", "https://eu-west-2.queue.amazonaws.com/", "https://eu-west-2.queue.amazonaws.com/123456789012/orders", "eu-west-2"},
		{OpenSQS, "http://localhost:9324/000000000000/orders.fifo?region=elasticmq", "", "http://localhost:9324/", "http://localhost:9324/000000000000/orders.fifo", "elasticmq"},
		{OpenSQS, "http://localhost:9324/000000000000/orders", "", "http://localhost:9324/", "http://localhost:9324/000000000000/orders", "us-east-1"},
		{OpenSNS, "arn:aws:sns:eu-central-1:123456789012:orders.fifo", "", "https://sns.eu-central-1.amazonaws.com/", "arn:aws:sns:eu-central-1:123456789012:orders.fifo", "eu-central-1"},
		{OpenSNS, "arn:aws-cn:sns:cn-north-1:123456789012:orders", "", "https://sns.cn-north-1.amazonaws.com.cn/", "arn:aws-cn:sns:cn-north-1:123456789012:orders", "cn-north-1"},
		{OpenKinesis, "arn:aws:kinesis:eu-central-1:123456789012:stream/orders", "http://localhost:4566/aws", "http://localhost:4566/aws/", "arn:aws:kinesis:eu-central-1:123456789012:stream/orders", "eu-central-1"},
		{OpenEventBridge, "arn:aws:events:eu-central-1:123456789012:event-bus/default?source=shop", "", "https://events.eu-central-1.amazonaws.com/", "arn:aws:events:eu-central-1:123456789012:event-bus/default", "eu-central-1"},
	} {
		opened, err := test.open(t.Context(), relay.Address{URL: test.address, Endpoint: test.given})
		if err != nil {
			t.Errorf("%s: %v", test.address, err)
			continue
		}
		got := opened.(*target)
		if got.endpoint.String() != test.endpoint || got.path("") != test.path || got.config.Region != test.region {
			t.Errorf("%s: endpoint %s, path %s, region %s", test.address, got.endpoint, got.path(""), got.config.Region)
		}
	}
}

func TestConfiguredEndpoints(t *testing.T) {
	isolate(t)
	address := relay.Address{URL: snsKind.example}
	endpoint := func() string {
		opened, err := OpenSNS(t.Context(), address)
		if err != nil {
			t.Fatal(err)
		}
		return opened.(*target).endpoint.String()
	}
	t.Setenv("AWS_USE_FIPS_ENDPOINT", "true")
	if got := endpoint(); got != "https://sns-fips.eu-central-1.amazonaws.com/" {
		t.Errorf("with validated cryptography: %s", got)
	}
	t.Setenv("AWS_ENDPOINT_URL_SNS", "http://localhost:4566")
	if got := endpoint(); got != "http://localhost:4566/" {
		t.Errorf("with AWS_ENDPOINT_URL_SNS: %s", got)
	}
	address.Endpoint = "https://sns.example.com"
	if got := endpoint(); got != "https://sns.example.com/" {
		t.Errorf("with an endpoint: %s", got)
	}
}

func TestWrongAddresses(t *testing.T) {
	isolate(t)
	for _, test := range []struct {
		open            openFunc
		address, secret string
		want            []string
	}{
		{OpenSQS, "orders", "", []string{"not the URL of a queue", "such as https://sqs."}},
		{OpenSQS, "https://sqs.eu-central-1.amazonaws.com/orders", "", []string{"no account and name"}},
		{OpenSQS, "https://sqs.eu-central-1.amazonaws.com/1/or ders?regio=x&role=x", "", []string{"no account and name", `unknown option "regio"; there are profile, role, region`, "want an ARN"}},
		{OpenSQS, "https://user:hidden@sqs.eu-central-1.amazonaws.com/1/orders", "", []string{"set the secret instead"}},
		{OpenSQS, sqsKind.example, "hidden", []string{"KEY_ID:SECRET_KEY"}},
		{OpenSQS, sqsKind.example + "?profile=a", "key:hidden", []string{"both a secret and a profile"}},
		{OpenSNS, "arn:aws:sqs:eu-central-1:123456789012:orders", "", []string{"not the ARN of a topic", "such as arn:aws:sns:"}},
		{OpenSNS, "arn:aws:sns::123456789012:orders:6d0", "", []string{`"" is not the name of a region`, `"orders:6d0" is not the name of a topic`}},
		{OpenKinesis, "arn:aws:kinesis:eu-central-1:123456789012:orders", "", []string{"not the ARN of a stream", ":stream/orders"}},
		{OpenEventBridge, eventBridgeKind.example + "?source=aws.s3", "", []string{"only AWS's own events"}},
	} {
		_, err := test.open(t.Context(), relay.Address{URL: test.address, Secret: test.secret})
		if err == nil {
			t.Errorf("%s was accepted", test.address)
			continue
		}
		for _, want := range test.want {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %s", test.address, err, want)
			}
		}
		if strings.Contains(err.Error(), "hidden") {
			t.Errorf("the error contains the secret: %v", err)
		}
	}
}

func TestSecret(t *testing.T) {
	isolate(t)
	for secret, want := range map[string][3]string{"": {"key", "secret"}, "a:b": {"a", "b"}, "a:b:c": {"a", "b", "c"}} {
		opened, err := OpenSQS(t.Context(), relay.Address{URL: sqsKind.example, Secret: secret})
		if err != nil {
			t.Fatal(err)
		}
		got, err := opened.(*target).config.Credentials.Retrieve(t.Context())
		if err != nil || [3]string{got.AccessKeyID, got.SecretAccessKey, got.SessionToken} != want {
			t.Errorf("%q: %v, %v", secret, got, err)
		}
	}
}

func TestCapabilities(t *testing.T) {
	isolate(t)
	for _, test := range []struct {
		open               openFunc
		address            string
		order, deduplicate bool
	}{
		{OpenSQS, "https://sqs.eu-central-1.amazonaws.com/123456789012/orders", false, false}, {OpenSQS, sqsKind.example, true, true},
		{OpenSNS, "arn:aws:sns:eu-central-1:123456789012:orders", false, false}, {OpenSNS, snsKind.example, true, true},
		{OpenKinesis, kinesisKind.example, true, false}, {OpenEventBridge, eventBridgeKind.example, false, false},
	} {
		opened, err := test.open(t.Context(), relay.Address{URL: test.address})
		if err != nil {
			t.Fatal(err)
		}
		if c := opened.Capabilities(); c.Order != test.order || c.Deduplicate != test.deduplicate || c.MaxMessages == 0 || c.MaxBytes == 0 || c.Binding.Prefix != "" {
			t.Errorf("%s: %+v", test.address, c)
		}
	}
}
