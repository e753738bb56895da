using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Mqtt;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/mqtt.md.</summary>
public static class MqttPage
{
    public static void Register(IHostApplicationBuilder builder)
    {
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .WithConsumerGroup<Thermostat, string>("mqtt", "thermostats", new()
            {
                Filter = new() { Subject = "sensors.*.temperature" },
            });
        builder.Services.AddGossipMqtt();
    }
}

public sealed class Thermostat(IGossipPublisher publisher) : IMessageHandler<string>
{
    public async Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
    {
        if (int.TryParse(message.Value, out var degrees) && degrees > 80)
        {
            var device = message.Subject!.Split('.')[1];
            await publisher.PublishAsync(
                "mqtt", "stop", new() { Subject = $"commands.{device}" }, cancellationToken);
        }
    }
}
