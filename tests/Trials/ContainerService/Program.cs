using ContainerService;
using Gossip.Actors.Hosting;

var builder = WebApplication.CreateBuilder(args);
var gossip = builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
    .AddMessage<Receipt>("receipt")
    .WithConsumerGroup<Receiver, string>("news", "receivers")
    .WithRecurringMessage("tick", "*/5 * * * * *", "UTC", topic: "ticks", at => $"{at:O}");
if (builder.Configuration["Zone"] is { } zone)
{
    gossip.WithRecurringMessage("close-day", "0 4 * * *", zone, topic: "days", at => $"{at:O}");
}

var app = builder.Build();
app.MapHealthChecks("/ready");
app.MapHealthChecks("/alive", new() { Predicate = _ => false });

// Without authorization, only the application's user and root are admitted, inside the pod.
app.MapGossip("/gossip");
await app.RunAsync();
