using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Gossip.Mqtt;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>A web application whose node comes from <c>AddGossip</c> or Akka.Hosting.</summary>
internal sealed class HostedInstance : Instance
{
    private readonly Cell _cell;
    private readonly Site _site;
    private readonly FailingService _failing = new();
    private readonly WebApplication _app;

    public HostedInstance(Cell cell, Site site)
    {
        (_cell, _site) = (cell, site);
        var builder = WebShop.CreateBuilder();
        builder.Logging.AddProvider(site.Log);
        Action<IServiceCollection>[] registrations = cell.Order == Registration.NodeFirst
            ? [AddNode, AddOtherServices]
            : [AddOtherServices, AddNode];
        Array.ForEach(registrations, register => register(builder.Services));
        _app = builder.Build();
    }

    public override IServiceProvider Services => _app.Services;

    public override async Task StartAsync()
    {
        await using (var scope = Services.CreateAsyncScope())
        {
            var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
            await db.Database.EnsureCreatedAsync();
        }

        await _app.StartAsync();
    }

    public override async Task FailToStartAsync(Func<Task> useNode)
    {
        _failing.UseNode = useNode;
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(StartAsync);
        Assert.Equal(FailingService.Reason, failure.Message);

        // RunAsync also disposes of such a host without stopping it.
        await _app.DisposeAsync();
    }

    public override Task PublishAsync(string topic, string text) =>
        Services.GetRequiredService<IGossipPublisher>().PublishAsync(topic, text);

    public override async Task EndAsync()
    {
        if (_cell.Ending == Ending.Stop)
        {
            await _app.StopAsync();
        }
        else if (_cell.Ending == Ending.SystemEnd)
        {
            // Akka.Hosting stops the application when its actor system has ended.
            await Services.GetRequiredService<ActorSystem>().Terminate();
            await _app.WaitForShutdownAsync();
        }

        await _app.DisposeAsync();
    }

    protected override Task CleanUpAsync() => _app.DisposeAsync().AsTask();

    private static void AddHandlers(GossipBuilder gossip) => gossip
        .WithConsumerGroup<Work, string>(Work.OrderTopic, Work.Group, Work.GroupOptions)
        .WithResponder<Work, string, string>(Work.QuoteTopic, Work.ResponderOptions);

    private void AddNode(IServiceCollection services)
    {
        if (_cell.Host == HostKind.AddGossip)
        {
            AddHandlers(services.AddGossip(_site.Options));
            return;
        }

        services.AddGossipNode().AddAkka("shop", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithGossip(_site.Options, AddHandlers));
    }

    private void AddOtherServices(IServiceCollection services)
    {
        var database = $"Data Source={_site.PathOf("shop.db")};Pooling=False";
        services.AddSingleton(Work);
        services.AddDbContext<ShopContext>(db => db.UseSqlite(database));
        services.AddGossipOutbox<ShopContext>();
        services.AddGossipMqtt(_site.MqttOptions);
        WebShop.AddBackplanes(services);
        if (_cell.Ending == Ending.FailedStart)
        {
            services.AddSingleton<IHostedService>(_failing);
        }
    }
}
