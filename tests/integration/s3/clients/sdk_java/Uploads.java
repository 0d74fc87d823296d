import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Uploads files at the same time with the AWS SDK for Java v2 and its defaults, for overload/uploaders.py.
 * Usage: Uploads sync|async URL parts|single FILE...
 */
public final class Uploads {
    interface Uploader {
        void upload(String key, Path file) throws Exception;
    }

    static final String BUCKET = "data";
    static final long PART_BYTES = 8 << 20;
    static final int PARTS_IN_FLIGHT = 10;

    /** The synchronous client has no helper for parts, so this sends them as the aws command does. */
    static void uploadInParts(S3Client s3, String key, Path file) throws Exception {
        String id = s3.createMultipartUpload(request -> request.bucket(BUCKET).key(key)).uploadId();
        ExecutorService threads = Executors.newFixedThreadPool(PARTS_IN_FLIGHT);
        List<Future<CompletedPart>> sent = new ArrayList<>();
        long size = Files.size(file);
        for (long next = 0; next < size; next += PART_BYTES) {
            long offset = next;
            int number = sent.size() + 1;
            sent.add(threads.submit(() -> {
                byte[] bytes = new byte[(int) Math.min(PART_BYTES, size - offset)];
                try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "r")) {
                    opened.seek(offset);
                    opened.readFully(bytes);
                }
                String tag = s3.uploadPart(request -> request.bucket(BUCKET).key(key).uploadId(id).partNumber(number),
                    RequestBody.fromBytes(bytes)).eTag();
                return CompletedPart.builder().partNumber(number).eTag(tag).build();
            }));
        }
        List<CompletedPart> parts = new ArrayList<>();
        for (Future<CompletedPart> part : sent) {
            parts.add(part.get());
        }
        s3.completeMultipartUpload(
            request -> request.bucket(BUCKET).key(key).uploadId(id).multipartUpload(upload -> upload.parts(parts)));
    }

    static Uploader uploader(boolean isAsync, URI endpoint, boolean inParts) {
        if (isAsync) {
            S3AsyncClient s3 = S3AsyncClient.builder().endpointOverride(endpoint).multipartEnabled(inParts).build();
            return (key, file) -> s3.putObject(request -> request.bucket(BUCKET).key(key), file).join();
        }
        S3Client s3 = S3Client.builder().endpointOverride(endpoint).build();
        if (inParts) {
            return (key, file) -> uploadInParts(s3, key, file);
        }
        return (key, file) -> s3.putObject(request -> request.bucket(BUCKET).key(key), file);
    }

    public static void main(String[] arguments) throws Exception {
        Uploader uploader = uploader(arguments[0].equals("async"), URI.create(arguments[1]), arguments[2].equals("parts"));
        List<Thread> threads = new ArrayList<>();
        for (int i = 3; i < arguments.length; i++) {
            Path file = Path.of(arguments[i]);
            String key = file.getFileName().toString();
            threads.add(new Thread(() -> {
                try {
                    uploader.upload(key, file);
                    System.out.println(key + " ok");
                } catch (Exception error) {
                    System.out.println(key + " failed: " + error.toString().replace('\n', ' '));
                }
            }));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        System.exit(0);
    }
}
