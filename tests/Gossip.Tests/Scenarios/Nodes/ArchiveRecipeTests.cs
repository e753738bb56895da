using System.Text;
using Akka.Configuration;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tests.Nodes;

/// <summary>
/// Runs the storage guide's recipe for an archive, with the settings that the page shows. Each
/// message is one letter: "o" is older than the applications keep, and "n" is new.
/// </summary>
[Slow]
public sealed class ArchiveRecipeTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string History = "ooooonnn";

    /// <summary>The section, split at its fences. Parts 1 and 3 are the settings.</summary>
    private static readonly string[] Blocks = SourceTree.Read("docs/storage.md")
        .Split("## Keep everything in an archive")[1]
        .Replace("orders", Cluster.Topic.Value, StringComparison.Ordinal)
        .Split(["```json", "```"], StringSplitOptions.None);

    private readonly ShiftedClock _clock = new();
    private TimeSpan _catchUpTimeout = TimeSpan.FromMinutes(2);
    private string? _database;
    private GossipNode _archive = null!;
    private GossipNode _shop = null!;

    private Cluster Nodes => field ??= new()
    {
        Time = _ => _clock,
        Tune = (_, options) => options with
        {
            MemberSecretFile = Nodes.DirectoryOf("secret"),
            Retention = options.Retention with
            {
                // Otherwise the days that a test skips would look like a wrong clock.
                ClockGrace = TimeSpan.FromDays(365),
                Grace = TimeSpan.Zero,
                SweepInterval = TimeSpan.FromMilliseconds(100),
            },
            Times = options.Times with { CatchUpTimeout = _catchUpTimeout },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Nodes.DisposeAsync().AsTask();

    [StoreFact]
    public async Task The_applications_keep_days_and_the_archive_keeps_everything_to_itself()
    {
        await WriteHistoryAsync();
        await Nodes.StopAsync(_archive);
        await StartArchiveAsync(_shop);
        await Cluster.CompareAsync(_shop, peers: 1);

        Assert.Equal(History, await ReadAsync(_archive));
        Assert.Equal("nnn", await ReadAsync(_shop));
        Assert.Equal(History.Length, (await Cluster.StatusAsync(_shop)).Delivered);
    }

    [StoreFact]
    public async Task A_replaced_application_copies_no_history_although_the_archive_answers_first()
    {
        await WriteHistoryAsync();
        await Nodes.StopAsync(_shop);
        var next = await StartApplicationAsync("next", _archive);
        await Cluster.UntilAsync(
            () => Task.FromResult(next.Conditions.Check(TopicId.OfPublic(Cluster.Topic)).Cause
                == FitnessCause.Receiving),
            () => "The archive has not shown what it has.");
        _shop = await StartApplicationAsync("shop", next, _archive);

        Assert.True(await next.WaitForCatchUpAsync());
        await Cluster.CompareAsync(next, peers: 2);
        Assert.Equal(3, (await Cluster.StatusAsync(next)).Delivered);

        // After a restart, a node asks its peers again for what it has given up.
        await Nodes.StopAsync(next);
        await Nodes.StopAsync(_shop);
        next = await StartApplicationAsync("next", _archive);
        await PublishAsync(_archive, "a");
        await ExpectAsync(next, "nnna");
        await Cluster.CompareAsync(next, peers: 1);
        Assert.Equal(4, (await Cluster.StatusAsync(next)).Delivered);
    }

    [StoreFact]
    public async Task A_replaced_application_gets_new_messages_that_only_the_archive_has()
    {
        await WriteHistoryAsync();
        await Nodes.StopAsync(_archive);
        var other = await StartApplicationAsync("other", _shop);
        await ExpectAsync(other, "nnn");
        await Nodes.StopAsync(other);
        await StartArchiveAsync(_shop);
        await PublishAsync(_shop, "x");
        await ExpectAsync(_archive, History + "x");
        await Nodes.StopAsync(_shop);

        other = await StartApplicationAsync("other", _archive);
        var next = await StartApplicationAsync("next", other, _archive);

        await ExpectAsync(next, "nnnx");
        Assert.Equal(4, (await Cluster.StatusAsync(next)).Delivered);
    }

    [StoreFact]
    public async Task An_application_that_finds_only_the_archive_copies_all_and_keeps_days()
    {
        await WriteHistoryAsync();
        await Nodes.StopAsync(_shop);
        _catchUpTimeout = TimeSpan.FromSeconds(1);

        var next = await StartApplicationAsync("next", _archive);

        await ExpectAsync(next, "nnn");
        Assert.Equal(History.Length, (await Cluster.StatusAsync(next)).Delivered);
    }

    [StoreFact]
    public async Task An_archive_that_is_offline_for_longer_than_the_others_keep_misses_nothing()
    {
        await WriteHistoryAsync();
        await Nodes.StopAsync(_archive);
        await PublishAsync(_shop, "mm");
        _clock.Skip(TimeSpan.FromDays(8));
        await PublishAsync(_shop, "ll");
        await Holds.HoldRig.UntilHeldAsync(_shop, $"archive/{_archive.Did}");

        await StartArchiveAsync(_shop);

        await ExpectAsync(_archive, History + "mmll");
        await ExpectAsync(_shop, "ll");
        Assert.Empty((await Cluster.StatusAsync(_archive)).Lost);
    }

    private static async Task PublishAsync(GossipNode node, string letters)
    {
        foreach (var letter in letters)
        {
            await Cluster.PublishAsync(node, $"{letter}");
        }
    }

    private static async Task<string> ReadAsync(GossipNode node) => string.Concat(await node
        .SubscribeAsync<string>(Cluster.Topic.Value, new() { StopAtEnd = true })
        .Select(message => message.Value).ToListAsync());

    private static Task ExpectAsync(GossipNode node, string expected)
    {
        var held = "";
        return Cluster.UntilAsync(
            async () => (held = await ReadAsync(node)) == expected,
            () => $"The node has {held} instead of {expected}.");
    }

    private async Task WriteHistoryAsync()
    {
        await StartArchiveAsync();
        _shop = await StartApplicationAsync("shop", _archive);
        await PublishAsync(_shop, "ooooo");
        await ExpectAsync(_archive, "ooooo");
        await PassMoreThanIsKeptAsync(then: "nnn");
        await ExpectAsync(_archive, History);
    }

    private async Task PassMoreThanIsKeptAsync(string then)
    {
        _clock.Skip(TimeSpan.FromDays(4));
        await PublishAsync(_shop, then);
        await Cluster.CompareAsync(_shop, peers: 1);
        _clock.Skip(TimeSpan.FromDays(4));
        await ExpectAsync(_shop, then);
    }

    private async Task StartArchiveAsync(params GossipNode[] bootstrap)
    {
        _database ??= await server.CreateDatabaseAsync();
        var settings = SettingNode.Of(ConfigurationFactory.ParseString(Blocks[1]));
        _archive = await Nodes.StartAsync("archive", Configure, bootstrap);

        GossipOptions Configure(GossipOptions options)
        {
            options = OptionsBinder.Bind(settings, isHocon: true, options with { Topics = [] })
                .Options;
            Assert.NotNull(options.Database);
            return options with { Database = _database };
        }
    }

    private Task<GossipNode> StartApplicationAsync(string name, params GossipNode[] bootstrap)
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes(
            Blocks[3].Replace("did:key:z…", $"{_archive.Did}", StringComparison.Ordinal)));
        var settings = SettingNode.Of(
            new ConfigurationBuilder().AddJsonStream(json).Build().GetSection("Gossip"));
        return Nodes.StartAsync(
            name, options => OptionsBinder.Bind(settings, isHocon: false, options).Options,
            bootstrap);
    }
}
