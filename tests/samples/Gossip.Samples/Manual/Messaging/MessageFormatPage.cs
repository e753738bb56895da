using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual.Messaging;

/// <summary>The example of docs/reference/message-format.md.</summary>
public static class MessageFormatPage
{
    public static void Register(IHostApplicationBuilder builder)
    {
        var json = new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            Converters = { new JsonStringEnumConverter() },
        };
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .WithJsonOptions(json)
            .AddMessage<OrderPlaced>("order-placed");
    }
}
