using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Keys;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;

namespace Gossip.Host.Tests.Configuration;

/// <summary>
/// The start and <c>gossip check</c> refuse the same mistakes, and their remedies work.
/// </summary>
[Row("G53")]
[Slow]
public sealed class RefusedMistakeTests : IAsyncLifetime, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;
    private readonly LoggedWarnings _log = new();
    private readonly List<GossipNode> _nodes = [];

    private string Data => PathOf("data");

    private string Conf => PathOf("node.conf");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() =>
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    public void Dispose()
    {
        _log.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("network = 'prod'", "quotation marks")]
    [InlineData("network = “prod”", "quotation marks")]
    [InlineData("network = prod;", "semicolon")]
    [InlineData("network = \"prod \"", "spaces at the ends")]
    [InlineData("region = none", "is used as a name")]
    [InlineData("node-name = \"'a'\"", "quotation marks")]
    [InlineData("data-directory = ~/g", "not your home directory")]
    [InlineData("data-directory = \"\\\"/volume\\\"\"", "quotation marks")]
    [InlineData("data-directory = \"C:\\temp\"", "a control character")]
    public async Task A_likely_mistake_is_refused_again_and_again(string setting, string reason)
    {
        await RefuseAsync(setting, reason);
        await RefuseAsync(setting, $"add {setting.Split(' ')[0]} to confirmed-settings");

        Assert.False(Directory.Exists(Read(setting).Options.DataDirectory));
    }

    [Fact]
    public async Task A_directory_with_a_flawed_name_keeps_working_once_it_has_a_store()
    {
        var flawed = $"data-directory = {SettingTypes.Quote($"{Data}\"")}";
        await RefuseAsync(flawed, "quotation marks");
        await RunAsync($"{flawed}, confirmed-settings = data-directory");

        Assert.Equal(2, (await RunAsync(flawed)).Count);
    }

    [Fact]
    public async Task A_flawed_network_name_is_kept_by_its_store_and_can_be_joined()
    {
        const string Flawed = "network = \"shop\\n\"";
        await RunAsync($"{Flawed}, confirmed-settings = network");
        var first = await StartAsync(Flawed);
        var replica = $"{Flawed}, bootstrap = [\"{first.Address}\"], "
            + $"data-directory = {SettingTypes.Quote(PathOf("replica"))}";

        await RefuseAsync(replica, "add network to confirmed-settings");
        var second = await StartAsync($"{replica}, confirmed-settings = Network");

        await Cluster.ConvergeAsync(1, first, second);
        Assert.Single(_log.With("remove the line ending"));
        Assert.Empty(_log.With("writes to new logs"));
    }

    [Fact]
    public async Task A_store_does_not_excuse_a_flawed_name_that_it_has_not_run_with()
    {
        await RunAsync("network = shop");

        await RefuseAsync("network = \"shop\\n\"", "remove the line ending");

        Assert.Equal(2, (await RunAsync("network = shop")).Count);
        Assert.Empty(_log.With("writes to new logs"));
    }

    [PostgresTheory]
    [InlineData("shop ")]
    public async Task Only_a_seat_with_the_exact_value_excuses_a_flawed_name(string network)
    {
        var server = new PostgresServer();
        await server.InitializeAsync();
        try
        {
            var plain = $"shared-database = {SettingTypes.Quote(server.DefaultDatabase)}";
            var flawed = $"{plain}, network = \"{network}\", application-name = \"a \"";
            await RefuseAsync(flawed, "spaces at the ends");
            await RunAsync($"{plain}, network = shop, application-name = \"a\"");
            await RefuseAsync(flawed, "add network to confirmed-settings");
            await RunAsync($"{flawed}, confirmed-settings = \"network, application-name\"");

            Assert.Equal(2, (await RunAsync(flawed)).Count);
            await RefuseAsync($"{flawed}, application-name = \"b \"", "add application-name");
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_flawed_path_is_refused_unless_its_file_exists()
    {
        var path = PathOf("passphrase;");
        var setting = $"key-passphrase-file = {SettingTypes.Quote(path)}";

        await CheckRefusesAsync(setting, "create the file");
        Assert.Matches(
            "semicolon", Assert.Single(new GossipOptions { KeyPassphraseFile = path }.Refusals()));

        PrivateFile.Write(path, "twelve letters, or more\n", replaces: false);
        Assert.Single(await RunAsync(setting));
    }

    [Theory]
    [InlineData("nfs4", false, 1)]
    [InlineData("nfs4", true, 0)]
    [InlineData("9p", false, 0)]
    public void A_network_file_system_must_be_confirmed(string format, bool confirms, int count)
    {
        var options = new GossipOptions
        {
            DataDirectory = Data,
            ConfirmedSettings = confirms ? "DataDirectory" : null,
        };

        Assert.Equal(count, LikelyMistakes.In(options, _ => format).Count());
    }

    [Fact]
    public async Task A_store_without_its_key_starts_with_the_restored_key_or_a_new_one()
    {
        await RunAsync("");
        var (key, saved) = (Path.Combine(Data, KeyFile.Name), PathOf("saved"));
        File.Move(key, saved);
        await RefuseAsync("", "has a store but no node.key");
        await RefuseAsync("", "gossip key new --data ");

        File.Move(saved, key);
        Assert.Equal(2, (await RunAsync("")).Count);
        File.Delete(key);
        Assert.Equal(ExitCode.Done, (await InProcess.RunAsync("key", "new", "--data", Data)).Code);
        Assert.Equal(3, (await RunAsync("")).Count);

        Assert.Equal(2, _nodes.DistinctBy(node => node.Did).Count());
    }

    [Fact]
    public async Task A_store_that_the_application_opens_needs_a_key_only_after_its_first_run()
    {
        var options = Read("").Options;
        await using var store =
            await SqliteStore.OpenAsync(Directory.CreateDirectory(Data).FullName, default);
        await (await StartWithStoreAsync()).DisposeAsync();
        Assert.Empty(_log.With(KeyFile.Name));

        File.Delete(Path.Combine(Data, KeyFile.Name));
        var refusal = await Assert.ThrowsAsync<GossipException>(StartWithStoreAsync);
        Assert.Matches("has a store but no node.key", refusal.Message);

        Task<GossipNode> StartWithStoreAsync() => GossipNode.StartAsync(
            options, new GossipDependencies { Store = store }, _log, TimeProvider.System);
    }

    [Theory]
    [InlineData("\"hr/*=region\"", "There are no wildcards")]
    [InlineData("\"news =region\"", "U\\+0020")]
    [InlineData("\"news=region\", \"news=global\"", "a later element")]
    [InlineData("\"memory:_cluster/cache=region\"", "scope is fixed")]
    public async Task A_scope_without_an_effect_is_refused(string scopes, string reason)
    {
        await CheckRefusesAsync($"region = eu, topic-scopes = [{scopes}]", reason);

        var node = await StartAsync("region = eu, topic-scopes = [\"news=region\"]");
        Assert.Equal(TopicScope.Region, (await Cluster.StatusAsync(node)).Scope);
    }

    [Fact]
    public async Task A_scope_for_the_label_of_a_stored_owned_topic_is_refused()
    {
        await using (var owner = await StartAsync(""))
        {
            await owner.Policies.CreateAsync("plans", new(), default);
        }

        await RefuseAsync("region = eu, topic-scopes = [\"plans=region\"]", "topics terms");

        Assert.Single(await RunAsync("region = eu"));
    }

    [Fact]
    public async Task An_owned_topic_is_not_created_under_a_label_that_has_a_scope()
    {
        const string Settings = "region = eu, topic-scopes = [\"plans=region\"]";
        await using (var owner = await StartAsync(Settings))
        {
            var refusal = await Assert.ThrowsAsync<GossipException>(
                () => owner.Policies.CreateAsync("plans", new(), default));
            Assert.Contains("set in its policy", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Single(await RunAsync(Settings));
    }

    [Theory]
    [InlineData("cluster.seed-nodes = [\"akka.tcp://shop@127.0.0.1:4053\"]", "gossip.bootstrap")]
    [InlineData("remote.dot-netty.tcp.ssl.certificate.path = a.pfx", "would have no effect")]
    [InlineData("remote.dot-netty.tcp.enable-ssl = on", "would have no effect")]
    public async Task A_setting_for_a_transport_that_the_node_lacks_is_refused(
        string akka, string reason)
    {
        await CheckRefusesAsync($"}}\nakka {{ {akka}", reason);
        var refusal = await Assert.ThrowsAsync<GossipException>(() => GossipNode.StartAsync(
            Read("").Options, new GossipDependencies { Akka = $"akka.{akka}" }, _log,
            TimeProvider.System));
        Assert.Matches(reason, refusal.Message);

        var first = await StartAsync("");
        var second = await StartAsync($"bootstrap = [\"{first.Address}\"], "
            + $"data-directory = {SettingTypes.Quote(PathOf("second"))}");
        await Cluster.PublishAsync(first, "hello");
        await Cluster.ConvergeAsync(1, first, second);
    }

    [Theory]
    [InlineData("gosip { network = shop }")]
    [InlineData("retention.protected = [orders]")]
    [InlineData("gossip {}\ndata-directory = /volume")]
    public async Task A_misplaced_setting_that_protects_data_is_refused(string text)
    {
        await File.WriteAllTextAsync(Conf, text);

        var (code, _, error) = await InProcess.RunAsync("check", Conf);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Matches("Did you mean 'gossip", error);
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private void Write(string settings) => File.WriteAllText(Conf, $$"""
        gossip {
          network = {{RigDefaults.Network}}, data-directory = {{SettingTypes.Quote(Data)}}
          listen = "127.0.0.1:0", topics = [news], cluster = off, discovery.multicast = off
          times.handshake-timeout = 5m, times.catch-up-timeout = 1s
          {{settings}}
        }
        """);

    private Settings Read(string settings)
    {
        Write(settings);
        return ConfigurationLayers.Read(NodeRole.Seed, Conf, new Dictionary<string, string>(), [])
            .Checked().Settings;
    }

    private async Task CheckRefusesAsync(string settings, string reason)
    {
        Write(settings);
        var (code, _, error) = await InProcess.RunAsync("check", Conf);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Matches(reason, error);
        Assert.Contains(Conf, error, StringComparison.Ordinal);
    }

    private async Task RefuseAsync(string settings, string reason)
    {
        await CheckRefusesAsync(settings, reason);
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => GossipNode.StartAsync(Read(settings).Options, _log, TimeProvider.System));
        Assert.Equal(GossipErrorCodes.OptionsInvalid, refusal.Code);
        Assert.Matches(reason, refusal.Message);
    }

    private async Task<GossipNode> StartAsync(string settings)
    {
        var options = Read(settings).Options;
        Assert.Equal(ExitCode.Done, (await InProcess.RunAsync("check", Conf)).Code);
        _nodes.Add(await GossipNode.StartAsync(options, _log, TimeProvider.System));
        return _nodes[^1];
    }

    /// <summary>Publishes one message, and returns all that the node has.</summary>
    private async Task<List<string>> RunAsync(string settings)
    {
        await using var node = await StartAsync(settings);
        await Cluster.PublishAsync(node, "hello");
        return await Cluster.ReadAllAsync(node);
    }
}
