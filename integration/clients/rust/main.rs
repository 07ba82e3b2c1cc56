//! Runs the steps of ../README.md with the crate nacos-sdk. The SDK logs to standard error.

use std::collections::HashMap;
use std::env::var;
use std::fmt::Debug;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use nacos_sdk::api::naming::{
    NamingChangeEvent, NamingEventListener, NamingService, NamingServiceBuilder, ServiceInstance,
};
use nacos_sdk::api::props::ClientProps;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const A: &str = "10.1.0.1";
const B: &str = "10.1.0.2";
const TIMEOUT: Duration = Duration::from_secs(60);

/// The SDK selects a node at random. With this many subscribers, the killed node has one of them
/// in 99 % of all runs.
const SUBSCRIBERS: usize = 12;

/// Keeps the most recently pushed list.
#[derive(Default)]
struct Listener(Mutex<Vec<ServiceInstance>>);

impl NamingEventListener for Listener {
    fn event(&self, event: Arc<NamingChangeEvent>) {
        *self.0.lock().unwrap() = event.instances.clone().unwrap_or_default();
    }
}

async fn connect() -> Result<NamingService> {
    let props = ClientProps::new()
        .server_addr(var("SERVERS")?)
        .auth_username(var("LOGIN_USER")?)
        .auth_password(var("LOGIN_PASSWORD")?);
    Ok(NamingServiceBuilder::new(props)
        .enable_auth_plugin_http()
        .build()
        .await?)
}

fn instance(ip: &str) -> ServiceInstance {
    ServiceInstance {
        ip: ip.into(),
        port: 8080,
        metadata: HashMap::from([("lang".into(), "rust".into())]),
        ..Default::default()
    }
}

/// Returns an error unless the list has exactly the instances of these addresses.
fn expect(list: &[ServiceInstance], ips: &[&str]) -> Result {
    let listed = |want: ServiceInstance| {
        list.iter()
            .any(|i| i.ip_and_port() == want.ip_and_port() && i.metadata == want.metadata)
    };
    if list.len() == ips.len() && ips.iter().map(|ip| instance(ip)).all(listed) {
        return Ok(());
    }
    Err(format!("wanted {ips:?}, got {list:?}").into())
}

/// Repeats an attempt until it succeeds, for at most TIMEOUT.
async fn retry<E: Debug>(attempt: impl AsyncFn() -> std::result::Result<(), E>) -> Result {
    let start = Instant::now();
    while let Err(err) = attempt().await {
        if start.elapsed() > TIMEOUT {
            return Err(format!("after {TIMEOUT:?}: {err:?}").into());
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(())
}

/// Waits until a query, which bypasses the cache of the SDK, returns these addresses.
async fn listed(client: &NamingService, service: &str, ips: &[&str]) -> Result {
    let query = || client.get_all_instances(service.into(), None, vec![], false);
    retry(async || expect(&query().await?, ips)).await
}

async fn step(name: &str, work: impl Future<Output = Result>) -> Result {
    let start = Instant::now();
    work.await.map_err(|err| format!("step {name}: {err}"))?;
    println!("step {name} {}", start.elapsed().as_millis());
    Ok(())
}

#[tokio::main]
async fn main() -> Result {
    tracing_subscriber::fmt()
        .with_writer(std::io::stderr)
        .init();
    let service = var("SERVICE")?;
    let (batch, persistent) = (format!("{service}-batch"), format!("{service}-persistent"));
    let stored = ServiceInstance {
        ephemeral: false,
        ..instance(A)
    };
    let (first, second) = (connect().await?, connect().await?);
    let mut subscribers = Vec::new();
    for _ in 0..SUBSCRIBERS {
        subscribers.push((connect().await?, Arc::new(Listener::default())));
    }
    let pushed = async |ips: &[&str]| {
        for (_, listener) in &subscribers {
            retry(async || expect(&listener.0.lock().unwrap(), ips)).await?;
        }
        Ok(())
    };

    step("register", async {
        Ok(first
            .register_instance(service.clone(), None, instance(A))
            .await?)
    })
    .await?;
    step("list", listed(&second, &service, &[A])).await?;
    step("subscribe", async {
        for (client, listener) in &subscribers {
            client
                .subscribe(service.clone(), None, vec![], listener.clone())
                .await?;
        }
        pushed(&[A]).await
    })
    .await?;
    step("push", async {
        second
            .register_instance(service.clone(), None, instance(B))
            .await?;
        pushed(&[A, B]).await
    })
    .await?;
    step("deregister", async {
        second
            .deregister_instance(service.clone(), None, instance(B))
            .await?;
        pushed(&[A]).await
    })
    .await?;
    step("batch", async {
        first
            .batch_register_instance(batch.clone(), None, vec![instance(A), instance(B)])
            .await?;
        listed(&second, &batch, &[A, B]).await
    })
    .await?;
    step("persistent", async {
        first
            .register_instance(persistent.clone(), None, stored.clone())
            .await?;
        listed(&second, &persistent, &[A]).await
    })
    .await?;

    println!(
        "ask {}",
        if var("MODE")? == "one" {
            "restart"
        } else {
            "kill"
        }
    );
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?; // the SDK has its own threads
    if answer.trim() != "done" {
        return Err("the test did not confirm the fault".into());
    }

    step("recover", async {
        listed(&second, &service, &[A]).await?;
        listed(&second, &batch, &[A, B]).await?;
        listed(&second, &persistent, &[A]).await?;
        retry(|| second.register_instance(service.clone(), None, instance(B))).await?;
        pushed(&[A, B]).await
    })
    .await?;
    step("close", async {
        // The SDK has no call that closes a client.
        retry(|| first.deregister_instance(service.clone(), None, instance(A))).await?;
        retry(|| second.deregister_instance(service.clone(), None, instance(B))).await?;
        retry(|| first.deregister_instance(persistent.clone(), None, stored.clone())).await?;
        listed(&second, &service, &[]).await?;
        listed(&second, &persistent, &[]).await
    })
    .await?;
    println!("end");
    Ok(())
}
