using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Gossip.Mqtt;
using InspectedService;
using Microsoft.EntityFrameworkCore;

var builder = WebApplication.CreateBuilder(args);
var (services, settings) = (builder.Services, builder.Configuration.GetSection("Gossip"));
if (builder.Configuration.GetValue<bool>("UseAkka"))
{
    services.AddGossipNode().AddAkka("shop", akka => akka
        .WithGossip(settings)
        .WithConsumerGroup<Biller, string>("orders", "billing"));
}
else
{
    services.AddGossip(settings).WithConsumerGroup<Biller, string>("orders", "billing");
}

services.AddDbContext<ShopContext>(db => db.UseSqlite("Data Source=shop.db"));
services.AddGossipOutbox<ShopContext>().AddGossipMqtt(new MqttOptions { Listen = ["127.0.0.1:0"] });
services.AddSignalR().AddGossipBackplane();
services.AddHostedService<Heartbeat>().AddOpenApi();

var app = builder.Build();
app.MapGossip();
app.MapPost("/orders", (IGossipPublisher publisher) => publisher.PublishAsync("orders", "new"));

await using (var scope = app.Services.CreateAsyncScope())
{
    var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
    await db.Database.EnsureCreatedAsync();
    db.Publish("orders", "waiting");
    await db.SaveChangesAsync();
}

await app.RunAsync();
