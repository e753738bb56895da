using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>A web application stops while its clients and services are reading.</summary>
[Slow]
public sealed class ShutdownTests
{
    private static readonly TimeSpan Deadline = Application.Deadline;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Open_streams_end_normally_and_do_not_delay_the_server(bool hasAkka)
    {
        await using var app = await StartAsync(hasAkka);
        await Get<IGossipPublisher>(app).PublishAsync("news", "one");
        await Get<ILatestValues<string>>(app).PutAsync("key", "one");
        using var messages = await app.SendAsync("GET /messages");
        using var values = await app.SendAsync("GET /values");
        var entity = Get<IReplicatedEntities<KeyValue>>(app).WatchAsync<object>("a").CountAsync();

        await app.App.StopAsync().WaitAsync(Deadline);

        // A response that the server aborts, or whose endpoint throws, cannot be read to its end.
        Assert.Equal("data: one\n\n", await messages.Content.ReadAsStringAsync());
        Assert.Equal("data: key\n\n", await values.Content.ReadAsStringAsync());
        await entity;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_node_shuts_down_although_a_stream_has_used_up_the_time(bool hasAkka)
    {
        await using var app = await StartAsync(hasAkka, hasMqtt: true);
        var node = Get<GossipNode>(app);
        await node.PublishAsync("news", "one");
        using var stream = await app.SendAsync("GET /from-node");

        await app.App.StopAsync(new CancellationToken(canceled: true)).WaitAsync(Deadline);

        Assert.True(node.System.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task A_reader_still_acknowledges_and_a_finite_one_is_never_cut_short_silently()
    {
        await using var app = await StartAsync(hasAkka: false);
        var subscriber = Get<IGossipSubscriber>(app);
        await Get<IGossipPublisher>(app).PublishManyAsync("news", ["one", "two"]);
        var stored = subscriber.SubscribeAsync<string>("news", new() { StopAtEnd = true });
        await using var finite = stored.GetAsyncEnumerator();
        await using var named = subscriber.SubscribeAsync<string>("news", new() { Name = "bills" })
            .GetAsyncEnumerator();
        Assert.True(await finite.MoveNextAsync() && await named.MoveNextAsync());

        app.App.Lifetime.StopApplication();

        await named.Current.AcknowledgeAsync();
        Assert.False(await named.MoveNextAsync());
        Assert.True(await finite.MoveNextAsync());
        await app.App.StopAsync();
        var error = await Assert.ThrowsAsync<GossipException>(() => stored.CountAsync().AsTask());
        Assert.Equal(GossipErrorCodes.Stopped, error.Code);
    }

    [Fact]
    public async Task A_loop_that_subscribes_again_waits_for_its_own_token()
    {
        await using var app = await StartAsync(hasAkka: false);
        using var stopping = new CancellationTokenSource();
        app.App.Lifetime.StopApplication();

        var again = Get<IGossipSubscriber>(app).SubscribeAsync<string>("news", stopping.Token);
        var started = TimeProvider.System.GetTimestamp();
        Assert.Equal(0, await again.CountAsync());

        Assert.True(TimeProvider.System.GetElapsedTime(started) > TimeSpan.FromSeconds(0.5));
        await stopping.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(() => again.CountAsync().AsTask());
    }

    private static T Get<T>(Application app)
        where T : notnull => app.App.Services.GetRequiredService<T>();

    private static Task<Application> StartAsync(bool hasAkka, bool hasMqtt = false) =>
        Application.StartAsync(
            services =>
            {
                services.Configure<HostOptions>(host => host.ShutdownTimeout = Deadline * 2);
                services.AddGossipLatest<string>("prices");
                if (hasAkka)
                {
                    services.AddGossipNode().AddAkka("shop", akka => akka
                        .ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())
                        .WithGossip(Application.Options)
                        .WithReplicatedEntity<KeyValue>("settings"));
                }
                else
                {
                    services.AddGossip(Application.Options)
                        .WithReplicatedEntity<KeyValue>("settings");
                }

                if (hasMqtt)
                {
                    services.AddGossipMqtt(new MqttOptions { Listen = ["127.0.0.1:0"] });
                }
            },
            app =>
            {
                app.MapGet("/messages", (IGossipSubscriber subscriber) => Stream(subscriber));
                app.MapGet("/from-node", (GossipNode node) => Stream(node));
                app.MapGet("/values", (ILatestValues<string> values) =>
                    Results.ServerSentEvents(values.WatchAsync().Select(change => change.Key)));
            });

    private static IResult Stream(IGossipSubscriber subscriber) => Results.ServerSentEvents(
        subscriber.SubscribeAsync<string>("news").Select(message => message.Value));
}
