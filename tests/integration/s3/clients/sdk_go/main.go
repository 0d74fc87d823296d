// The AWS SDK for Go v2 with its defaults; see lib.sh for the environment and the output. Over HTTP the gateway is called
// http://localhost:PORT, so that the SDK puts the bucket into the host name.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"runtime/debug"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/feature/s3/manager"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
)

const client = "sdk-go"

var (
	ctx       = context.Background()
	transport = os.Getenv("S3_TRANSPORT")
	bucket    = aws.String(os.Getenv("S3_BUCKET"))
	keys      = []string{"a b.txt", "a+b", "per%20cent", "100%", "&=?#", "dätä/😀", "a//b", "<&>'\"", "trailing/"}
	api       *s3.Client
	small     []byte
	large     []byte
)

func fail(format string, values ...any) error { return fmt.Errorf(format, values...) }

func data(name string) []byte {
	content, err := os.ReadFile(os.Getenv("S3_DATA") + "/" + name)
	if err != nil {
		panic(err)
	}
	return content
}

// Names below localhost lead here, as browsers have it; not every resolver knows.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err == nil && strings.HasSuffix(host, ".localhost") {
		address = net.JoinHostPort("127.0.0.1", port)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func connect() error {
	endpoint := os.Getenv("S3_ENDPOINT")
	authorities := x509.NewCertPool()
	certificate, err := os.ReadFile(os.Getenv("S3_CA"))
	if err != nil || !authorities.AppendCertsFromPEM(certificate) {
		return fail("no certificate: %v", err)
	}
	if transport == "HTTP" {
		endpoint = strings.Replace(endpoint, "127.0.0.1", "localhost", 1)
	}
	settings, err := config.LoadDefaultConfig(ctx, config.WithHTTPClient(&http.Client{Transport: &http.Transport{
		DialContext: dial, TLSClientConfig: &tls.Config{RootCAs: authorities}}}))
	if err != nil {
		return err
	}
	api = s3.NewFromConfig(settings, func(options *s3.Options) { options.BaseEndpoint = aws.String(endpoint) })
	return nil
}

func put(key string, body []byte) error {
	_, err := api.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: &key, Body: bytes.NewReader(body)})
	return err
}

func expect(key string, wanted []byte) error {
	answer, err := api.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: &key})
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	got, err := io.ReadAll(answer.Body)
	if err == nil && !bytes.Equal(got, wanted) {
		err = fail("%s: %d bytes, other than the %d wanted", key, len(got), len(wanted))
	}
	return err
}

func refused(err error, code string) error {
	var answer smithy.APIError
	if errors.As(err, &answer) && answer.ErrorCode() == code {
		return nil
	}
	return fail("%v instead of %s", err, code)
}

// Copies each key, deletes the source, and reads the copy: a move, as programs do it.
func move() error {
	for _, key := range keys {
		target := "moved/" + key
		// S3 takes a plus for a blank here.
		source := strings.ReplaceAll(url.PathEscape(*bucket+"/keys/"+key), "+", "%2B")
		if _, err := api.CopyObject(ctx, &s3.CopyObjectInput{Bucket: bucket, Key: &target, CopySource: &source}); err != nil {
			return fail("%s: %v", key, err)
		}
		if _, err := api.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: aws.String("keys/" + key)}); err != nil {
			return fail("%s: %v", key, err)
		}
		if err := expect(target, []byte(key)); err != nil {
			return err
		}
		if _, err := api.HeadObject(ctx, &s3.HeadObjectInput{Bucket: bucket, Key: aws.String("keys/" + key)}); refused(err, "NotFound") != nil {
			return fail("%s is still there", key)
		}
	}
	return nil
}

func list() ([]types.ObjectIdentifier, error) {
	var all []types.ObjectIdentifier
	pages := s3.NewListObjectsV2Paginator(api, &s3.ListObjectsV2Input{Bucket: bucket, MaxKeys: aws.Int32(4)})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, object := range page.Contents {
			all = append(all, types.ObjectIdentifier{Key: object.Key})
		}
	}
	return all, nil
}

var operations = []struct {
	name string
	run  func() error
}{
	{"make-bucket", func() error {
		if _, err := api.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: bucket}); err != nil {
			return err
		}
		_, err := api.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: bucket})
		return err
	}},
	{"put", func() error {
		for _, body := range [][]byte{{}, large[:3000001], small} {
			if err := errors.Join(put("small", body), expect("small", body)); err != nil {
				return err
			}
		}
		return nil
	}},
	{"get", func() error {
		_, err := api.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: aws.String("no")})
		return errors.Join(expect("small", small), refused(err, "NoSuchKey"))
	}},
	{"keys", func() error {
		for _, key := range keys {
			if err := errors.Join(put("keys/"+key, []byte(key)), expect("keys/"+key, []byte(key))); err != nil {
				return err
			}
		}
		return nil
	}},
	{"list-pages", func() error {
		all, err := list()
		if err == nil && len(all) != len(keys)+1 {
			err = fail("%d keys", len(all))
		}
		return err
	}},
	{"copy", move},
	{"multipart", func() error {
		_, err := manager.NewUploader(api).Upload(ctx, &s3.PutObjectInput{Bucket: bucket, Key: aws.String("large"), Body: bytes.NewReader(large)})
		return errors.Join(err, expect("large", large))
	}},
	{"conditional-put", func() error {
		_, err := api.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: aws.String("small"), IfNoneMatch: aws.String("*")})
		return refused(err, "PreconditionFailed")
	}},
	{"presigned-get", func() error {
		request, err := s3.NewPresignClient(api).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: aws.String("small")})
		if err != nil {
			return err
		}
		answer, err := api.Options().HTTPClient.Do(&http.Request{Method: request.Method, URL: must(url.Parse(request.URL))})
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if got, err := io.ReadAll(answer.Body); err != nil || !bytes.Equal(got, small) {
			return fail("%d bytes, %v", len(got), err)
		}
		return nil
	}},
	{"delete-many", func() error {
		all, err := list()
		if err != nil {
			return err
		}
		answer, err := api.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: bucket, Delete: &types.Delete{Objects: all}})
		if err == nil && len(answer.Deleted) != len(all) {
			err = fail("%d of %d", len(answer.Deleted), len(all))
		}
		return err
	}},
	{"remove-bucket", func() error {
		_, err := api.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: bucket})
		_, gone := api.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: bucket})
		return errors.Join(err, refused(gone, "NotFound"))
	}},
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func version() string {
	build, _ := debug.ReadBuildInfo()
	for _, module := range build.Deps {
		if strings.HasSuffix(module.Path, "/service/s3") {
			return strings.TrimPrefix(module.Version, "v")
		}
	}
	return "unknown"
}

func main() {
	small, large = data("small"), data("large")
	if err := connect(); err != nil {
		panic(err)
	}
	fmt.Println(client, "version", transport, version())
	for _, operation := range operations {
		result := "ok"
		if err := operation.run(); err != nil {
			result = "FAILED"
			fmt.Fprintf(os.Stderr, "-- %s %s %s: %v\n", client, operation.name, transport, err)
		}
		fmt.Println(client, operation.name, transport, result)
	}
}
