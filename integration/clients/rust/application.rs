//! An application of the fleet; see ../README.md.

use std::env::var;
use std::sync::Arc;

use nacos_sdk::api::config::{ConfigChangeListener, ConfigResponse, ConfigServiceBuilder};
use nacos_sdk::api::naming::{
    NamingChangeEvent, NamingEventListener, NamingServiceBuilder, ServiceInstance,
};
use nacos_sdk::api::props::ClientProps;

struct Printer;

impl NamingEventListener for Printer {
    fn event(&self, event: Arc<NamingChangeEvent>) {
        let healthy = event.instances.iter().flatten().filter(|i| i.healthy);
        let ports: String = healthy.map(|i| format!(" {}", i.port)).collect();
        println!("list{ports}");
    }
}

impl ConfigChangeListener for Printer {
    fn notify(&self, config: ConfigResponse) {
        println!("{} {}", config.data_id(), config.content());
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    tracing_subscriber::fmt()
        .with_writer(std::io::stderr)
        .init();
    let props = ClientProps::new().server_addr(var("SERVERS")?);
    let configs = ConfigServiceBuilder::new(props.clone()).build().await?;
    for id in var("DATA_IDS")?.split(',') {
        configs
            .add_listener(id.into(), "DEFAULT_GROUP".into(), Arc::new(Printer))
            .await?;
    }
    let naming = NamingServiceBuilder::new(props).build().await?;
    let instance = ServiceInstance {
        ip: "127.0.0.1".into(),
        port: var("PORT")?.parse()?,
        ..Default::default()
    };
    naming
        .register_instance(var("SERVICE")?, None, instance)
        .await?;
    naming
        .subscribe(var("SERVICE")?, None, vec![], Arc::new(Printer))
        .await?;
    println!("ready");
    for _ in std::io::stdin().lines() {
        if let Err(err) = naming.get_service_list(1, 1, None).await {
            println!("failed {err:?}");
        }
    }
    Ok(())
}
