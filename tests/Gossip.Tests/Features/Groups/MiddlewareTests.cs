using System.Collections.Concurrent;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Groups;

/// <summary>Middleware around the handlers and responders of a host.</summary>
[Row("G51")]
public sealed class MiddlewareTests
{
    private const string Topic = "ordering/orders";

    private static readonly GossipOptions Alone = new() { Listen = null, AllowInMemory = true };
    private static readonly GossipRequestOptions Patient = new()
    {
        Timeout = TimeSpan.FromMinutes(5),
        ResponderWait = TimeSpan.FromMinutes(1),
    };

    private readonly Journal _journal = new();

    [Theory, InlineData(false), InlineData(true)]
    public async Task Middleware_runs_in_order_and_in_the_scope_of_the_message(bool usesAkka)
    {
        using var host = Build(services =>
        {
            if (usesAkka)
            {
                services.AddGossipNode().AddAkka("shop", akka => akka
                    .WithResponder<Desk, Placed, string>("stock")
                    .WithGossip(Alone, gossip => Use(gossip))
                    .WithEventHandler<Invoicer, Placed>(Topic, "invoicing", GroupRig.Options));
            }
            else
            {
                Use(services.AddGossip(Alone).WithResponder<Desk, Placed, string>("stock"))
                    .WithEventHandler<Invoicer, Placed>(Topic, "invoicing", GroupRig.Options);
            }
        });
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();

        await node.PublishAsync(Topic, "An event handler skips this.");
        var receipt = await node.PublishAsync(Topic, new Placed(1), new()
        {
            Headers = new Dictionary<string, string> { ["tenant"] = "acme" },
        });
        await node.Groups.WaitUntilIdleAsync(Topic, "invoicing");
        var reply = await node.RequestAsync<Placed, string>("stock", new(2), Patient);

        Assert.Equal(
            [
                $"{Topic} invoicing Invoicer placed Placed {{ Id = 1 }} 1",
                $"key {receipt.Id}", "handled for acme", "saw IOException",
                $"{Topic} invoicing Invoicer placed Placed {{ Id = 1 }} 2",
                $"key {receipt.Id}", "handled for acme", "replied ",
                "stock  Desk placed Placed { Id = 2 } 1", "replied 2 for nobody",
            ],
            _journal.Lines);
        Assert.Equal("2 for nobody", reply);
        Assert.Equal(1, node.Groups.Find(Topic, "invoicing")!.Skipped);
        await host.StopAsync();

        static GossipBuilder Use(GossipBuilder gossip) => gossip
            .AddMessage<Placed>("placed")
            .UseMiddleware<Watching>()
            .UseMiddleware<ChoosingTenant, Invoicer>();
    }

    [Fact, Row("G54")]
    public async Task Middleware_that_several_modules_register_runs_once()
    {
        using var host = Build(services =>
        {
            services.AddGossip(Alone).AddMessage<Placed>("placed").UseMiddleware<Watching>();
            services.AddGossip(Alone).UseMiddleware<Watching>().UseMiddleware<Watching, Desk>()
                .WithResponder<Desk, Placed, string>("stock");
        });
        await host.StartAsync();

        await host.Services.GetRequiredService<GossipNode>()
            .RequestAsync<Placed, string>("stock", new(2), Patient);

        Assert.Equal(
            ["stock  Desk placed Placed { Id = 2 } 1", "replied 2 for nobody"], _journal.Lines);
        await host.StopAsync();
    }

    [Fact]
    public async Task Middleware_can_take_the_place_of_a_responder_but_must_give_a_reply()
    {
        using var host = Build(services => services.AddGossip(Alone)
            .AddMessage<Placed>("placed")
            .UseMiddleware<Answering>()
            .WithResponder<Desk, Placed, string>("stock"));
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();

        var reply = await node.RequestAsync<Placed, string>("stock", new(1), Patient);
        var failure = await Assert.ThrowsAnyAsync<GossipException>(
            () => node.RequestAsync<Placed, string>("stock", new(2), Patient));

        Assert.Equal("has a deadline: True", reply);
        Assert.Equal("responder-failed", failure.Code);
        Assert.Contains("without a reply", failure.Message);
        await host.StopAsync();
    }

    [Theory, InlineData(nameof(GroupRig)), InlineData(nameof(Desk))]
    public async Task A_missing_service_or_handler_stops_the_host(string missing)
    {
        using var host = Build(services =>
        {
            var gossip = services.AddGossip(Alone)
                .AddMessage<Placed>("placed")
                .WithConsumerGroup<Invoicer, Placed>(Topic, "invoicing");
            _ = missing == nameof(Desk)
                ? gossip.UseMiddleware<Watching, Desk>()
                : gossip.UseMiddleware<Needy>();
        });

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains(missing, failure.Message);
    }

    private IHost Build(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder.Services.AddSingleton(_journal).AddScoped<Tenant>());
        return builder.Build();
    }

    internal sealed record Placed(int Id);

    internal sealed class Journal
    {
        public ConcurrentQueue<string> Lines { get; } = new();
    }

    internal sealed class Tenant
    {
        public string Name { get; set; } = "nobody";
    }

    /// <summary>Reads the tenant when it is created, as a database context would.</summary>
    internal sealed class Invoicer(Tenant tenant, Journal journal) : IMessageHandler<Placed>
    {
        private readonly string _tenant = tenant.Name;

        public Task HandleAsync(Message<Placed> message, CancellationToken cancellationToken)
        {
            journal.Lines.Enqueue($"handled for {_tenant}");
            return message.Attempt == 1 ? throw new IOException() : Task.CompletedTask;
        }
    }

    internal sealed class Desk(Tenant tenant) : IGossipResponder<Placed, string>
    {
        public Task<string> RespondAsync(
            Message<Placed> request, CancellationToken cancellationToken) =>
            Task.FromResult($"{request.Value.Id} for {tenant.Name}");
    }

    internal sealed class Watching(Journal journal) : IMessageMiddleware
    {
        public async Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            var message = context.Message;
            journal.Lines.Enqueue(
                $"{message.Topic} {context.Group} {context.HandlerType.Name} {message.TypeName} "
                + $"{message.Value} {message.Attempt}");
            try
            {
                await next(context);
                journal.Lines.Enqueue($"replied {context.Reply}");
            }
            catch (IOException e)
            {
                journal.Lines.Enqueue($"saw {e.GetType().Name}");
                throw;
            }
        }
    }

    internal sealed class ChoosingTenant(Tenant tenant, Journal journal) : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            journal.Lines.Enqueue($"key {context.Message.IdempotencyKey}");
            tenant.Name = context.Message.Headers["tenant"];
            return next(context);
        }
    }

    internal sealed class Answering : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            if (context.Message.Value is Placed(1))
            {
                context.Reply = $"has a deadline: {context.Message.ExpiresAt.HasValue}";
            }

            return Task.CompletedTask;
        }
    }

    internal sealed class Needy(GroupRig rig) : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next) =>
            rig.Before("", context.CancellationToken);
    }
}
