using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests.Nodes;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>An application in one environment, with an outbox and a consumer group.</summary>
internal sealed record Deployment(string Environment, Action<DbContextOptionsBuilder> Provider)
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Without a database, each instance has a new directory in this folder.</summary>
    public required string Folder { get; init; }

    public GossipOptions Node { get; init; } = new();

    public bool HasAkkaHosting { get; init; }

    public bool HasConsumer { get; init; } = true;

    public Action<IServiceCollection>? Services { get; init; }

    public LoggedWarnings Log { get; init; } = new() { Level = LogLevel.Information };

    public ConcurrentQueue<string> Handled { get; init; } = new();

    public async Task<Instance> StartAsync(params string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { EnvironmentName = Environment, Args = arguments });
        var services = builder.Services.AddSingleton<ILoggerFactory>(Log).AddSingleton(Handled);
        var node = Node with
        {
            ApplicationName = Node.ApplicationName ?? "shop",
            Listen = "127.0.0.1:0",
            DataDirectory = Node.DataDirectory ?? Path.Combine(Folder, Path.GetRandomFileName()),
        };
        if (HasAkkaHosting)
        {
            services.AddGossipNode().AddAkka("app", akka => akka.WithGossip(node, AddConsumer));
        }
        else
        {
            AddConsumer(services.AddGossip(node));
        }

        services.AddDbContextFactory<ShopContext>(Provider).AddGossipOutbox<ShopContext>();
        Services?.Invoke(services);
        var instance = new Instance(builder.Build());
        try
        {
            await instance.Host.StartAsync();
            return instance;
        }
        catch (Exception)
        {
            await instance.DisposeAsync();
            throw;
        }
    }

    /// <summary>Leaves an unhandled message in the node's store, and a row in the outbox.</summary>
    public async Task LeaveWorkAsync()
    {
        await using (var instance = await (this with { HasConsumer = false }).StartAsync())
        {
            await instance.Node.PublishAsync("orders", "stored");
        }

        var job = new ServiceCollection();
        job.AddGossipMessages();
        await using var services = job.AddGossipOutbox<ShopContext>()
            .AddDbContextFactory<ShopContext>(Provider).BuildServiceProvider();
        await SaveAsync(services, "row");
    }

    /// <summary>Returns the refusal of a start, which must have handled nothing.</summary>
    public async Task<string> RefuseAsync(params string[] arguments)
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(() => StartAsync(arguments));
        Assert.Equal(GossipErrorCodes.StoreCopied, refusal.Code);
        Assert.Empty(Handled);
        return refusal.Message;
    }

    /// <summary>Returns an argument that the refusal names, as a shell passes it.</summary>
    public async Task<string> FindRemedyAsync(string verb) => Assert
        .Single(Regex.Matches(await RefuseAsync(), $"--Gossip{verb}Copy=\"[^\"]+\"")).Value
        .Replace("\"", "", StringComparison.Ordinal);

    /// <summary>Starts an instance, sends "new", and returns all that it has handled.</summary>
    public async Task<string[]> WorkAsync(params string[] arguments)
    {
        Handled.Clear();
        await using var instance = await StartAsync(arguments);
        await SaveAsync(instance.Host.Services, "new");
        await instance.Node.WaitUntilIdleAsync(Patience);
        return [.. Handled.Order(StringComparer.Ordinal)];
    }

    public static async Task SaveAsync(IServiceProvider services, string text)
    {
        await using var db = await services.GetRequiredService<IDbContextFactory<ShopContext>>()
            .CreateDbContextAsync();
        db.Publish("orders", text);
        await db.SaveChangesAsync();
    }

    private void AddConsumer(GossipBuilder gossip)
    {
        if (HasConsumer)
        {
            gossip.WithConsumerGroup<Mailer, string>("orders", "mail");
        }
    }

    internal sealed record Instance(IHost Host) : IAsyncDisposable
    {
        public GossipNode Node => Host.Services.GetRequiredService<GossipNode>();

        public async ValueTask DisposeAsync()
        {
            if (Host.Services.GetRequiredService<IHostApplicationLifetime>()
                .ApplicationStarted.IsCancellationRequested)
            {
                await Host.StopAsync();
            }

            await ((IAsyncDisposable)Host).DisposeAsync();
        }
    }

    private sealed class Mailer(ConcurrentQueue<string> handled) : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
        {
            handled.Enqueue(message.Value);
            return Task.CompletedTask;
        }
    }
}
