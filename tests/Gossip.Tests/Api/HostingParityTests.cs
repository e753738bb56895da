using System.Reflection;
using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Library;

/// <summary>Checks that <c>AddGossip</c> and <c>AddAkka</c> can register the same things.</summary>
[Slow]
public sealed class HostingParityTests
{
    private static readonly GossipOptions Options = new() { Listen = null, AllowInMemory = true };

    /// <summary>The reverse holds because <c>WithGossip</c> passes the builder itself.</summary>
    [Fact]
    public void The_builder_has_every_registration_of_Akka_Hosting()
    {
        string[] ofAkka =
        [
            .. from type in typeof(GossipNode).Assembly.GetExportedTypes()
               from method in type.GetMethods()
               where method.ReturnType == typeof(AkkaConfigurationBuilder)
                   && method.Name != nameof(GossipAkka.WithGossip)
               select SignatureOf(method, skip: 1),
        ];

        Assert.NotEmpty(ofAkka);
        Assert.Empty(ofAkka.Except(
            typeof(GossipBuilder).GetMethods().Select(method => SignatureOf(method, skip: 0))));

        static string SignatureOf(MethodInfo method, int skip) =>
            $"{method.Name}({string.Join(", ", method.GetParameters().Skip(skip))})";
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entities_and_actors_can_be_injected_before_the_start(bool usesAkkaHosting)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (usesAkkaHosting)
        {
            builder.Services.AddGossipNode().AddAkka("shop", akka => akka
                .WithGossip(Options, gossip => gossip.WithReplicatedEntity<KeyCounter>("counts")));
        }
        else
        {
            builder.Services.AddGossip(Options).WithReplicatedEntity<KeyCounter>("counts");
        }

        using var host = builder.Build();
        var counters = host.Services.GetRequiredService<IReplicatedEntities<KeyCounter>>();
        var region = host.Services.GetRequiredService<IRequiredActor<KeyCounter>>();
        var early = Assert.Throws<GossipException>(() => counters.TryRead<Counter>("a", out _));
        Assert.Equal(GossipErrorCodes.NotStarted, early.Code);

        await host.StartAsync();

        await region.ActorRef.Ask(new EntityCommand("a", 2L), TimeSpan.FromMinutes(2));
        var counter = await counters.AskAsync<Counter>(new("a", 3L), default);
        Assert.Equal(default(Counter).Add(5), counter);
        Assert.Equal(
            host.Services.GetRequiredService<GossipNode>().Supervisor,
            await host.Services.GetRequiredService<IRequiredActor<GossipNode>>().GetAsync());

        // A request over HTTP can do this, so it must not make the injection ambiguous.
        await host.Services.GetRequiredService<GossipNode>()
            .AttachEntitiesAsync(new("other"), new KeyCounter());
        Assert.Equal(counter.Add(1), await counters.AskAsync<Counter>(new("a", 1L), default));
        await host.StopAsync();
    }

    [Theory, Row("G54")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entities_in_two_topics_must_be_injected_with_a_key(bool usesAkkaHosting)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (usesAkkaHosting)
        {
            builder.Services.AddGossipNode().AddAkka("shop", akka => akka.WithGossip(Options, Add));
        }
        else
        {
            Add(builder.Services.AddGossip(Options));
        }

        builder.Services.AddSingleton<Counters>();
        using var host = builder.Build();
        var (unkeyed, views, likes) = host.Services.GetRequiredService<Counters>();
        await host.StartAsync();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => unkeyed.AskAsync<Counter>(new("a", 1L), default));
        Assert.Contains("'likes' and 'views'", error.Message);
        Assert.Contains("[FromKeyedServices(", error.Message);
        Assert.Equal(default(Counter).Add(2), await views.AskAsync<Counter>(new("a", 2L), default));
        Assert.Equal(default(Counter).Add(3), await likes.AskAsync<Counter>(new("a", 3L), default));
        await host.StopAsync();

        static void Add(GossipBuilder gossip) => gossip
            .WithReplicatedEntity<KeyCounter>("views").WithReplicatedEntity<KeyCounter>("likes");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_application_with_a_separate_actor_system_keeps_its_actors(bool isNodeFirst)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Action addNode = () => builder.Services.AddGossip(Options);
        Action addAkka = () => builder.Services.AddAkka("shop", akka => akka.WithActors(
            (system, registry) => registry.Register<string>(system.ActorOf(Props.Empty, "own"))));
        var addBoth = isNodeFirst ? addNode + addAkka : addAkka + addNode;
        addBoth();
        using var host = builder.Build();

        await host.StartAsync();

        var actor = host.Services.GetRequiredService<IRequiredActor<string>>().ActorRef;
        Assert.Equal("akka://shop/user/own", actor.Path.ToString());
        await host.StopAsync();
    }

    private sealed record Counters(
        IReplicatedEntities<KeyCounter> Unkeyed,
        [FromKeyedServices("views")] IReplicatedEntities<KeyCounter> Views,
        [FromKeyedServices("likes")] IReplicatedEntities<KeyCounter> Likes);
}
