using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Gossip.Samples;

/// <summary>An ASP.NET Core application whose carts any of its instances may change.</summary>
public static class WebSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.Services.AddGossipNode();
        builder.Services.AddAkka("shop", akka => akka
            .ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())
            .WithGossip(new GossipOptions { Listen = "127.0.0.1:0", AllowInMemory = true })
            .WithReplicatedEntity<Cart>("carts"));

        await using var app = builder.Build();
        app.MapPost(
            "/carts/{id}",
            async (string id, Add add, IReplicatedEntities<Cart> carts, CancellationToken gone) =>
                $"{await carts.AskAsync<CartState>(id, add, gone)}");
        await app.StartAsync(stop);

        using var client = new HttpClient { BaseAddress = new(app.Urls.Single()) };
        using var answer = await client.PostAsJsonAsync("/carts/17", new Add("tea", 2), stop);
        await output.WriteLineAsync(await answer.Content.ReadAsStringAsync(stop), stop);
        await app.StopAsync(stop);
    }
}
