// Uploads files at the same time with the AWS SDK for Go v2 and its defaults, for overload/uploaders.py.
// Usage: upload URL parts|single FILE...
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/feature/s3/manager"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func upload(api *s3.Client, inParts bool, name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	input := &s3.PutObjectInput{Bucket: aws.String("data"), Key: aws.String(filepath.Base(name)), Body: file}
	if inParts {
		_, err = manager.NewUploader(api).Upload(context.Background(), input)
	} else {
		_, err = api.PutObject(context.Background(), input)
	}
	return err
}

func main() {
	settings, err := config.LoadDefaultConfig(context.Background())
	if err != nil {
		panic(err)
	}
	api := s3.NewFromConfig(settings, func(options *s3.Options) { options.BaseEndpoint = aws.String(os.Args[1]) })
	var uploads sync.WaitGroup
	for _, name := range os.Args[3:] {
		uploads.Go(func() {
			if err := upload(api, os.Args[2] == "parts", name); err != nil {
				fmt.Println(filepath.Base(name), "failed:", strings.ReplaceAll(err.Error(), "\n", " "))
			} else {
				fmt.Println(filepath.Base(name), "ok")
			}
		})
	}
	uploads.Wait()
}
