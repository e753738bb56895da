using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Gossip.FusionCache;
using Gossip.Mqtt;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using static Gossip.Crash.SeatLayout;
using GenericHost = Microsoft.Extensions.Hosting.Host;

namespace Gossip.Crash;

/// <summary>Configures an instance of a service. All of Gossip's timeouts keep their defaults.
/// </summary>
internal sealed record SeatHost(
    string Service, SeatAccess Access, string Listen, string Advertise, string Mqtt, string Http,
    bool HasLink)
{
    /// <summary>A long outage of the database must not cause dead letters.</summary>
    private static readonly ConsumerGroupOptions Persistent =
        new() { MaxAttempts = int.MaxValue, MaxRetryDelay = TimeSpan.FromSeconds(2) };

    public static SeatHost Parse(string[] arguments) => new(
        arguments[0], SeatAccess.Parse(arguments[6..]), arguments[1], arguments[2], arguments[3],
        arguments[4], bool.Parse(arguments[5]));

    public string[] ToArguments() =>
        [Service, Listen, Advertise, Mqtt, Http, $"{HasLink}", .. Access.ToArguments()];

    public IHost Build() => Service == Shop ? BuildShop() : BuildWorker();

    private WebApplication BuildShop()
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = Service });
        builder.WebHost.UseKestrelCore().UseUrls($"http://{Http}");
        AddNode(builder)
            .AddLatest<SeatMessage>("prices")
            .WithTopicActor<SeatJournal>(Journal, "journal")
            .WithRecurringMessage(
                "tick", $"*/{TickSeconds} * * * * *", Ticks,
                time => new SeatMessage(time.ToUnixTimeSeconds()), new() { MaxMissed = 1000 });
        builder.Services.AddGossipMqtt(new MqttOptions { Listen = [$"mqtt://{Mqtt}"] });
        builder.Services.AddSignalR().AddGossipBackplane();
        builder.Services.AddFusionCache().WithGossipBackplane()
            .WithDefaultEntryOptions(new FusionCacheEntryOptions(TimeSpan.FromDays(1)));
        var app = builder.Build();
        app.MapHub<NewsHub>(HubPath);
        return app;
    }

    private IHost BuildWorker()
    {
        var builder =
            GenericHost.CreateEmptyApplicationBuilder(new() { ApplicationName = Service });
        var gossip = AddNode(builder);
        if (Service == Billing)
        {
            gossip.WithResponder<SeatResponder, SeatMessage, SeatMessage>(Quotes);
        }

        return builder.Build();
    }

    private GossipBuilder AddNode(IHostApplicationBuilder builder)
    {
        builder.Logging
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .AddJsonConsole(json => json.TimestampFormat = "HH:mm:ss.fff")
            .AddFilter("Microsoft", LogLevel.None)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.Warning)
            .AddFilter("ZiggyCreatures", LogLevel.Warning);
        var options = new GossipOptions
        {
            SharedDatabase = Access.Database,
            Bootstrap = Access.Bootstrap,
            Listen = Listen,
            Advertise = Advertise,
            DatabaseLink = HasLink,
            MemberSecret = Access.Secret,
            Retention = new() { Topics = [new(Scratch) { Keep = TimeSpan.FromSeconds(15) }] },
        };
        var gossip = builder.Services.AddGossip(options).AddMessage<SeatMessage>("numbered");
        foreach (var (_, topic) in Groups.Where(group => group.Service == Service))
        {
            if (topic == Sales)
            {
                gossip.WithConsumerGroup<SeatInboxHandler, SeatMessage>(topic, Service, Persistent);
            }
            else if (topic is not (Scripts or InboxScripts))
            {
                gossip.WithConsumerGroup<SeatHandler, SeatMessage>(topic, Service, Persistent);
            }
        }

        if (Service == Shop)
        {
            SeatScriptHandler.Register(builder.Services, gossip, Persistent);
        }

        if (WithTables.Contains(Service))
        {
            builder.Services.AddDbContext<SeatContext>(
                db => db.UseNpgsql($"{Access.Tables};Search Path={Service};Maximum Pool Size=5"));
            builder.Services.AddGossipOutbox<SeatContext>();
        }

        return gossip;
    }

    /// <summary>Its clients only listen.</summary>
    internal sealed class NewsHub : Hub;
}
