using System.Text;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Nodes;

/// <summary>Several modules of one application register what they need.</summary>
[Row("G54")]
public sealed class SeveralModulesTests
{
    private static readonly GossipOptions Options =
        new() { Listen = null, AllowInMemory = true, Topics = [new TopicName("orders")] };

    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(new());

    private IServiceCollection Services => _builder.Services;

    [Fact]
    public async Task The_registrations_of_all_modules_add_up_in_one_node()
    {
        Services.AddGossipMessages().AddMessage<Order>("order");
        Services.AddGossip(Options).AddLatest<string>("names").WithParts(_ => new()
        {
            Messages = new MessageTypes().Add<Invoice>("invoice"),
        });
        Services.AddGossip(Section("Gossip", "Topics=orders")).WithParts(_ => new()
        {
            Messages = new MessageTypes().Add<Note>(
                "note", "text/x-note", note => Encoding.UTF8.GetBytes(note.Text),
                data => new(Encoding.UTF8.GetString(data.Span))),
        });
        Services.AddGossipMessages(new()).AddMessage<Order>("order").AddLatest<Order>("last");
        using var host = _builder.Build();
        await host.StartAsync();

        object[] sent = [new Order(1), new Invoice(2), new Note("three")];
        var node = host.Services.GetRequiredService<GossipNode>();
        foreach (var message in sent)
        {
            await node.PublishAsync("orders", message);
        }

        Assert.Equal(sent, await node.SubscribeAsync<object>("orders", new() { StopAtEnd = true })
            .Select(message => message.Value).ToArrayAsync());
        Assert.Equal("names", host.Services.GetRequiredService<ILatestValues<string>>().Topic);
        Assert.Equal("last", host.Services.GetRequiredService<ILatestValues<Order>>().Topic);
        Assert.Null(host.Services.GetService<NodelessSerializer>());
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        var health = await checks.CheckHealthAsync();
        Assert.Equal(["gossip", "gossip-caught-up"], health.Entries.Keys.Order());
        await host.StopAsync();
    }

    [Fact]
    public async Task Conflicting_options_are_named_without_their_values()
    {
        Services.AddGossip(Section("One", "Network=shop", "Topics=a,b", "Mqtt:Topic=x"));
        Services.AddGossip(Section("Other", "Network=mall", "Topics=a,c", "Times:AcksTimeout=5s"));

        var text = await FailToStartAsync();
        Assert.Contains("values for Network, Topics, Times:AcksTimeout, Mqtt. Use the same", text);
        Assert.DoesNotContain("mall", text);
    }

    [Fact]
    public async Task Limits_for_messages_must_be_those_of_the_node()
    {
        Services.AddGossip(Options);
        Services.AddGossipMessages(new() { PayloadBytesMax = 1000 });

        Assert.Contains("values for Sizes:PayloadBytesMax.", await FailToStartAsync());
    }

    [Fact]
    public async Task Two_stores_and_two_sets_of_defaults_are_conflicts()
    {
        Services.AddGossip(Options).WithParts(_ => new() { Store = new MemoryStore() });
        Services.AddGossip(Options).WithParts(_ => new() { Store = new MemoryStore() });
        Assert.Contains("values for Store.", await FailToStartAsync());

        var gossip = new ServiceCollection().AddGossip(Section("Gossip"));
        gossip.WithDefaults(new() { Push = false }).WithDefaults(new() { Push = false });
        var error = Assert.Throws<GossipException>(() => gossip.WithDefaults(new()));
        Assert.Contains("values for Push.", error.Message);
    }

    [Fact]
    public async Task Two_topics_of_one_type_must_be_injected_with_a_key()
    {
        Services.AddGossip(Options).AddLatest<string>("names").AddLatest<string>("colors");
        Services.AddSingleton<Unkeyed>().AddSingleton<Keyed>();
        using var host = _builder.Build();

        var error = Assert.Throws<InvalidOperationException>(host.Services.GetService<Unkeyed>);
        Assert.Contains("'names' and 'colors'", error.Message);
        Assert.Contains("[FromKeyedServices(\"names\")]", error.Message);

        await host.StartAsync();
        await host.Services.GetRequiredService<Keyed>().Values.PutAsync("sky", "blue");
        var colors = await host.Services.GetRequiredService<GossipNode>()
            .OpenLatestAsync<string>("colors");
        Assert.Equal("blue", (await colors.GetAsync("sky"))?.Value);
        await host.StopAsync();
    }

    private IConfiguration Section(string name, params string[] settings)
    {
        var section = _builder.Configuration.GetSection(name);
        foreach (var setting in settings.Concat(["Listen=none", "DataDirectory=none"]))
        {
            section[setting.Split('=')[0]] = setting.Split('=')[1];
        }

        return section;
    }

    private async Task<string> FailToStartAsync()
    {
        using var host = _builder.Build();
        var error = await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());
        Assert.Equal(GossipErrorCodes.OptionsInvalid, error.Code);
        return error.Message;
    }

    public sealed record Order(int Id);

    public sealed record Invoice(int Id);

    public sealed record Note(string Text);

    public sealed record Unkeyed(ILatestValues<string> Values);

    public sealed record Keyed([FromKeyedServices("colors")] ILatestValues<string> Values);
}
