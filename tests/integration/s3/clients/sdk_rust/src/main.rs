//! The Rust crate object_store with its defaults, as data lakes use it; see lib.sh for the environment and the output. It
//! makes no buckets: this one is there.

use futures::{StreamExt, TryStreamExt};
use object_store::aws::AmazonS3Builder;
use object_store::{path::Path, Certificate, ClientOptions, Error, ObjectStore, ObjectStoreExt, PutMode, WriteMultipart};
use std::{env, error, fs};

const CLIENT: &str = "object-store";
const KEYS: [&str; 7] = ["a b.txt", "a+b", "per%20cent", "100%", "&=?#", "dätä/😀", "<&>'\""];
type Outcome = Result<(), Box<dyn error::Error>>;

fn var(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("{name} is not set"))
}

fn check(holds: bool, text: &str) -> Outcome {
    if holds {
        Ok(())
    } else {
        Err(text.into())
    }
}

struct Session {
    store: Box<dyn ObjectStore>,
    small: Vec<u8>,
    large: Vec<u8>,
}

impl Session {
    async fn expect(&self, key: &Path, wanted: &[u8]) -> Outcome {
        let got = self.store.get(key).await?.bytes().await?;
        check(got[..] == *wanted, &format!("{key}: {} bytes, other than the {} wanted", got.len(), wanted.len()))
    }

    async fn list(&self) -> Result<Vec<Path>, Error> {
        self.store.list(None).map_ok(|object| object.location).try_collect().await
    }

    async fn put(&self) -> Outcome {
        for body in [&[][..], &self.large[..3000001], &self.small] {
            self.store.put(&Path::parse("small")?, body.to_vec().into()).await?;
            self.expect(&Path::parse("small")?, body).await?;
        }
        Ok(())
    }

    async fn get(&self) -> Outcome {
        let missing = self.store.get(&Path::parse("no")?).await;
        check(matches!(missing, Err(Error::NotFound { .. })), "there is something")?;
        self.expect(&Path::parse("small")?, &self.small).await
    }

    async fn range_get(&self) -> Outcome {
        let got = self.store.get_range(&Path::parse("small")?, 5..10).await?;
        check(got[..] == self.small[5..10], "other bytes")
    }

    async fn keys(&self) -> Outcome {
        for key in KEYS {
            let path = Path::parse(format!("keys/{key}"))?;
            self.store.put(&path, key.as_bytes().to_vec().into()).await?;
            self.expect(&path, key.as_bytes()).await?;
        }
        let listed = self.list().await?;
        check(KEYS.iter().all(|key| listed.iter().any(|path| path.as_ref() == format!("keys/{key}"))), "the list lacks some")
    }

    /// A copy, then the deletion of the source.
    async fn rename(&self) -> Outcome {
        for key in KEYS {
            let (from, to) = (Path::parse(format!("keys/{key}"))?, Path::parse(format!("moved/{key}"))?);
            self.store.rename(&from, &to).await?;
            self.expect(&to, key.as_bytes()).await?;
            check(matches!(self.store.head(&from).await, Err(Error::NotFound { .. })), "the source is still there")?;
        }
        Ok(())
    }

    async fn multipart(&self) -> Outcome {
        let path = Path::parse("large")?;
        let mut upload = WriteMultipart::new(self.store.put_multipart(&path).await?);
        upload.write(&self.large);
        upload.finish().await?;
        self.expect(&path, &self.large).await
    }

    async fn conditional_put(&self) -> Outcome {
        let again = self.store.put_opts(&Path::parse("small")?, "x".into(), PutMode::Create.into()).await;
        check(matches!(again, Err(Error::AlreadyExists { .. })), "it was replaced")
    }

    async fn delete_many(&self) -> Outcome {
        let all = futures::stream::iter(self.list().await?).map(Ok).boxed();
        self.store.delete_stream(all).try_collect::<Vec<_>>().await?;
        check(self.list().await?.is_empty(), "some are left")
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    let transport = var("S3_TRANSPORT");
    let certificate = Certificate::from_pem(&fs::read(var("S3_CA"))?)?;
    let options = ClientOptions::new().with_root_certificate(certificate).with_allow_http(transport == "HTTP");
    let store = AmazonS3Builder::from_env()
        .with_client_options(options)
        .with_endpoint(var("S3_ENDPOINT"))
        .with_bucket_name(var("S3_BUCKET"))
        .build()?;
    let data = var("S3_DATA");
    let session = Session {
        store: Box::new(store),
        small: fs::read(format!("{data}/small"))?,
        large: fs::read(format!("{data}/large"))?,
    };
    println!("{CLIENT} version {transport} {}", var("S3_CLIENT_VERSION"));
    let results = [
        ("put", session.put().await),
        ("get", session.get().await),
        ("range-get", session.range_get().await),
        ("keys", session.keys().await),
        ("rename", session.rename().await),
        ("multipart", session.multipart().await),
        ("conditional-put", session.conditional_put().await),
        ("delete-many", session.delete_many().await),
    ];
    for (name, outcome) in results {
        if let Err(error) = &outcome {
            eprintln!("-- {CLIENT} {name} {transport}: {error}");
        }
        println!("{CLIENT} {name} {transport} {}", if outcome.is_ok() { "ok" } else { "FAILED" });
    }
    Ok(())
}
