import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.core.util.VersionInfo;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/**
 * The AWS SDK for Java v2 with its defaults; see lib.sh for the environment and the output. Over HTTP the gateway is called
 * http://localhost:PORT, so that the SDK puts the bucket into the host name.
 */
public final class SdkJava {
    interface Operation {
        void run() throws Exception;
    }

    static final String CLIENT = "sdk-java";
    static final String TRANSPORT = System.getenv("S3_TRANSPORT");
    static final String BUCKET = System.getenv("S3_BUCKET");
    static final List<String> KEYS =
        List.of("a b.txt", "a+b", "per%20cent", "100%", "&=?#", "dätä/😀", "a//b", "<&>'\"", "trailing/");
    static final URI ENDPOINT = URI.create(
        TRANSPORT.equals("HTTP") ? System.getenv("S3_ENDPOINT").replace("127.0.0.1", "localhost") : System.getenv("S3_ENDPOINT"));
    static final S3Client S3 = S3Client.builder().endpointOverride(ENDPOINT).build();

    static byte[] data(String name) throws Exception {
        return Files.readAllBytes(Path.of(System.getenv("S3_DATA"), name));
    }

    static void put(String key, byte[] body) {
        S3.putObject(request -> request.bucket(BUCKET).key(key), RequestBody.fromBytes(body));
    }

    static void expect(String key, byte[] wanted) {
        byte[] got = S3.getObjectAsBytes(request -> request.bucket(BUCKET).key(key)).asByteArray();
        check(Arrays.equals(got, wanted), key + ": " + got.length + " bytes, other than the " + wanted.length + " wanted");
    }

    static void check(boolean holds, String text) {
        if (!holds) {
            throw new AssertionError(text);
        }
    }

    static void refused(int status, Operation operation) throws Exception {
        try {
            operation.run();
        } catch (S3Exception error) {
            check(error.statusCode() == status, error.toString());
            return;
        }
        throw new AssertionError("not refused with " + status);
    }

    static List<String> list() {
        List<String> keys = new ArrayList<>();
        S3.listObjectsV2Paginator(request -> request.bucket(BUCKET).maxKeys(4)).contents().forEach(object -> keys.add(object.key()));
        return keys;
    }

    /** Copies each key, deletes the source, and reads the copy: a move, as programs do it. */
    static void move() throws Exception {
        for (String key : KEYS) {
            S3.copyObject(request -> request.sourceBucket(BUCKET).sourceKey("keys/" + key).destinationBucket(BUCKET).destinationKey("moved/" + key));
            S3.deleteObject(request -> request.bucket(BUCKET).key("keys/" + key));
            expect("moved/" + key, key.getBytes(StandardCharsets.UTF_8));
            refused(404, () -> S3.headObject(request -> request.bucket(BUCKET).key("keys/" + key)));
        }
    }

    static void multipart(byte[] large) {
        int half = large.length / 2;
        String upload = S3.createMultipartUpload(request -> request.bucket(BUCKET).key("large")).uploadId();
        List<CompletedPart> parts = new ArrayList<>();
        for (int number = 1; number <= 2; number++) {
            int part = number;
            byte[] body = number == 1 ? Arrays.copyOf(large, half) : Arrays.copyOfRange(large, half, large.length);
            String tag = S3.uploadPart(request -> request.bucket(BUCKET).key("large").uploadId(upload).partNumber(part),
                                       RequestBody.fromBytes(body)).eTag();
            parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        }
        S3.completeMultipartUpload(
            request -> request.bucket(BUCKET).key("large").uploadId(upload).multipartUpload(all -> all.parts(parts)));
        expect("large", large);
    }

    static void presigned(byte[] small) throws Exception {
        try (S3Presigner presigner = S3Presigner.builder().endpointOverride(ENDPOINT).build()) {
            var signed = presigner.presignGetObject(request -> request.signatureDuration(java.time.Duration.ofMinutes(5))
                .getObjectRequest(object -> object.bucket(BUCKET).key("small")));
            HttpURLConnection answer = (HttpURLConnection) signed.url().openConnection();
            check(Arrays.equals(answer.getInputStream().readAllBytes(), small), "other bytes");
        }
    }

    public static void main(String[] arguments) throws Exception {
        byte[] small = data("small");
        byte[] large = data("large");
        Map<String, Operation> operations = new LinkedHashMap<>();
        operations.put("make-bucket", () -> {
            S3.createBucket(request -> request.bucket(BUCKET));
            S3.headBucket(request -> request.bucket(BUCKET));
        });
        operations.put("put", () -> {
            for (byte[] body : List.of(new byte[0], Arrays.copyOf(large, 3000001), small)) {
                put("small", body);
                expect("small", body);
            }
        });
        operations.put("get", () -> {
            expect("small", small);
            refused(404, () -> expect("no", small));
        });
        operations.put("keys", () -> {
            for (String key : KEYS) {
                put("keys/" + key, key.getBytes(StandardCharsets.UTF_8));
                expect("keys/" + key, key.getBytes(StandardCharsets.UTF_8));
            }
        });
        operations.put("list-pages", () -> check(list().size() == KEYS.size() + 1, list().toString()));
        operations.put("copy", SdkJava::move);
        operations.put("multipart", () -> multipart(large));
        operations.put("conditional-put", () -> refused(
            412, () -> S3.putObject(request -> request.bucket(BUCKET).key("small").ifNoneMatch("*"), RequestBody.empty())));
        operations.put("presigned-get", () -> presigned(small));
        operations.put("delete-many", () -> {
            List<ObjectIdentifier> all = list().stream().map(key -> ObjectIdentifier.builder().key(key).build()).toList();
            check(S3.deleteObjects(request -> request.bucket(BUCKET).delete(these -> these.objects(all))).deleted().size() == all.size(),
                  "not all");
            check(list().isEmpty(), "some are left");
        });
        operations.put("remove-bucket", () -> {
            S3.deleteBucket(request -> request.bucket(BUCKET));
            refused(404, () -> S3.headBucket(request -> request.bucket(BUCKET)));
        });
        System.out.println(CLIENT + " version " + TRANSPORT + " " + VersionInfo.SDK_VERSION);
        for (Map.Entry<String, Operation> operation : operations.entrySet()) {
            String result = "ok";
            try {
                operation.getValue().run();
            } catch (Exception | AssertionError error) {
                result = "FAILED";
                System.err.println("-- " + CLIENT + " " + operation.getKey() + " " + TRANSPORT + ": " + error);
            }
            System.out.println(CLIENT + " " + operation.getKey() + " " + TRANSPORT + " " + result);
        }
    }
}
