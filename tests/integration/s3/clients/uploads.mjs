// Uploads files at the same time, as streams, with the AWS SDK for JavaScript v3 and its defaults, for
// overload/uploaders.py. Usage: node uploads.mjs NPM_DIRECTORY URL parts|single FILE...
import { createRequire } from "node:module";
import { createReadStream } from "node:fs";
import path from "node:path";

const [modules, endpoint, form, ...files] = process.argv.slice(2);
const require = createRequire(path.resolve(modules) + "/");
const { S3Client, PutObjectCommand } = require("@aws-sdk/client-s3");
const { Upload } = require("@aws-sdk/lib-storage");
const client = new S3Client({ endpoint, forcePathStyle: true });

await Promise.all(
  files.map(async (file) => {
    const params = { Bucket: "data", Key: path.basename(file), Body: createReadStream(file) };
    try {
      await (form === "parts" ? new Upload({ client, params }).done() : client.send(new PutObjectCommand(params)));
      console.log(params.Key, "ok");
    } catch (error) {
      console.log(params.Key, "failed:", `${error.$metadata?.httpStatusCode ?? ""} ${error}`.replaceAll("\n", " "));
    }
  }),
);
process.exit(0);
