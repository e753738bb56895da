using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Host.Contracts;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Commands;

/// <summary>A service without an HTTP API, whose handler fails for some orders.</summary>
internal sealed class ViewedService(string database) : IAsyncDisposable
{
    private readonly List<GossipNode> _instances = [];

    public string Database => database;

    public string Application { get; init; } = "shop";

    /// <summary>The orders for which the handler fails.</summary>
    public ConcurrentDictionary<string, bool> Broken { get; } = new();

    public ConcurrentQueue<string> Handled { get; } = new();

    /// <summary>By default, the first failure makes a dead letter.</summary>
    public ConsumerGroupOptions Options { get; set; } = new() { MaxAttempts = 1 };

    public GossipNode First => _instances[0];

    public async Task<GossipNode> StartAsync(string? application = null, string? network = null)
    {
        var options = new GossipOptions
        {
            SharedDatabase = database,
            ApplicationName = application ?? Application,
            Listen = "127.0.0.1:0",
            Network = network ?? RigDefaults.Network,
        };
        _instances.Add(
            await GossipNode.StartAsync(options, NullLoggerFactory.Instance, TimeProvider.System));
        return _instances[^1];
    }

    public async Task StartWorkerAsync() => await (await StartAsync()).Groups.JoinAsync<string>(
        "orders", "billing",
        (message, _) =>
        {
            Handled.Enqueue(Broken.ContainsKey(message.Value)
                ? throw new InvalidOperationException($"no address for {message.Value}")
                : message.Value);
            return Task.CompletedTask;
        },
        Options);

    /// <summary>Publishes orders, each with a key of its own. Those with "bad" fail.</summary>
    public async Task PublishAsync(params string[] orders)
    {
        foreach (var order in orders)
        {
            if (order.StartsWith("bad", StringComparison.Ordinal))
            {
                Broken[order] = true;
            }

            await First.PublishAsync("orders", order, new PublishOptions { PartitionKey = order });
        }
    }

    /// <summary>Runs a command on the database, which must succeed.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output, error) =
            await InProcess.RunAsync([.. arguments, "--database", database]);
        Assert.True(code == ExitCode.Done, error);
        return output;
    }

    /// <summary>Waits until the command shows the group with such a number in a field.</summary>
    public async Task WaitForGroupAsync(params (string Field, long Value)[] wanted)
    {
        var shown = "";
        await Cluster.UntilAsync(
            async () =>
            {
                shown = await RunAsync("group", "list", "--json");
                return JsonNode.Parse(shown)!["groups"]!.AsArray() is [{ } group]
                    && wanted.All(each => (long?)group[each.Field] == each.Value);
            },
            () => shown);
    }

    public Task WaitForHandledAsync(int count) => Cluster.UntilAsync(
        () => Task.FromResult(Handled.Count >= count), () => string.Join(' ', Handled));

    /// <summary>Lists every row of the schema with its version.</summary>
    public async Task<string> DescribeRowsAsync() => (string)(await PostgresServer.QueryAsync(
        database,
        """
        SELECT string_agg(query_to_xml(format(
            'SELECT ctid, xmin, xmax FROM gossip_seats.%I ORDER BY ctid', relname),
            true, true, '')::text, '' ORDER BY relname)
        FROM pg_class WHERE relnamespace = 'gossip_seats'::regnamespace AND relkind = 'r'
        """))!;

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
        {
            await instance.DisposeAsync();
        }

        _instances.Clear();
    }
}
