using System.Data.Common;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Actors.Storage.Shared;
using Gossip.Actors.Storage.Sql;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.NodeSimulation.Tests;

/// <summary>The simulated one store must merge commits as PostgreSQL does.</summary>
[Slow]
[Row("G56")]
public sealed class AppendTwinTests(PostgresServer postgres)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const int Commits = 250;

    /// <summary>These tables and columns are random, or depend on the server or its clock.
    /// </summary>
    private static readonly string[] Ignored =
        ["meta", "run", "store_clock", "revision", "history", "arrival"];

    private static readonly TopicRef Topic = RandomCommits.Topic;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-twin");
    private readonly Stack<IAsyncDisposable> _opened = [];
    private readonly List<(SharedStore Real, SharedStore Twin)> _nodes = [];

    public async Task InitializeAsync()
    {
        if (PostgresServer.Programs is null)
        {
            return;
        }

        var database = await postgres.CreateDatabaseAsync();
        var tables = new SimulatedOneStore(new(_folder.FullName), () => 0);
        tables.CreateUnlessExists();
        for (var node = 0; node < RandomCommits.Authors; node++)
        {
            var user = new SeatUser("test", "shop", node + 1);
            var registry = new PostgresSeatRegistry(
                new(new PostgresConnections(new(database)), user.Instance), user,
                TimeProvider.System, NullLogger.Instance);
            _opened.Push(registry);
            await registry.OpenAsync(default);
            using var key = P256Signer.Generate();
            var seat = await registry.CreateAsync(key.Self, "", default);
            seat = seat with { Did = RandomCommits.AuthorOf(node) };
            var real = await registry.OpenStoreAsync(seat, default);
            _opened.Push(real);

            var route = new SteadyRoute();
            var row = new SimulatedSeat(tables.Disk, "") { Row = seat };
            var twin = tables.Open(
                new(tables, row, seat, user.Describe(seat), route),
                () => new OneStoreSession(tables.File, seat.Id, route), TimeProvider.System);
            _opened.Push(twin);
            _nodes.Add((real, twin));
            await real.JoinAsync(Topic, null, default);
            await twin.JoinAsync(Topic, null, default);
        }
    }

    public async Task DisposeAsync()
    {
        while (_opened.TryPop(out var opened))
        {
            await opened.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    [PostgresTheory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_commits_of_three_nodes_give_the_same_answers_and_tables(int seed)
    {
        var (dice, commits) = (new Dice(seed, "nodes"), new RandomCommits(seed));
        await LoadAsync(0);
        await ExchangeAsync(0, commits.CreateFirst());
        List<TopicRecord> states = [await LoadAsync(0), await LoadAsync(1), await LoadAsync(2)];
        HashSet<string> outcomes = [];
        for (var count = 1; count <= Commits; count++)
        {
            var (node, other) = (dice.Next(states.Count), dice.Next(states.Count));
            var commit = commits.Create(node, states[node]);
            if (node != other && dice.Chance(0.2)
                && commit is { IsOwn: false, IsRevision: false, Floors: [] })
            {
                // The order in which two nodes store the same commit must not show in the tables.
                await RaceAsync([node, other], commit);
                (states[node], states[other]) = (await LoadAsync(node), await LoadAsync(other));
                outcomes.Add("raced");
            }
            else
            {
                var news = await ExchangeAsync(node, commit);
                outcomes.Add(Classify(commit, news));

                // A node revises only what it has followed. It may repeat an append.
                states[node] = await LoadAsync(node);
                if (!commit.IsRevision && dice.Chance(0.1))
                {
                    await ExchangeAsync(node, commit);
                    states[node] = await LoadAsync(node);
                }
            }

            if (count % 10 == 0)
            {
                await CompareTablesAsync();
            }

            states[other] = dice.Chance(0.5) ? await LoadAsync(other) : states[other];
        }

        Assert.Superset(
            new HashSet<string> { "raced", "refused", "revised", "trimmed", "stored", "known" },
            outcomes);
    }

    private static string Classify(TopicCommit commit, StoreNews news) => news.IsRefused ? "refused"
        : commit.IsRevision ? "revised"
        : !commit.Floors.IsEmpty ? "trimmed"
        : news.HasWritten ? "stored"
        : "known";

    private static string[] Describe(StoreNews news) =>
    [
        $"{news.IsRefused} {news.MustReload} {news.HasWritten} {news.Position}",
        string.Join(' ', news.Positions),
        .. news.Entries.Select(placed => $"{placed.Position} {placed.Entry.Id}"),
        .. news.Logs.Select(log => $"{log with { Closure = null }} {log.ImpliedAt}"),
        .. news.Islands.Select(island => $"{island}"),
    ];

    /// <summary>A refused commit uses up numbers in PostgreSQL, so logs go by their names.
    /// </summary>
    private static List<string> ReadRows(SqlSession session, IEnumerable<string> tables)
    {
        var logs = session.Rows($"SELECT number, {SqlRowMapper.LogColumns} FROM logs")
            .ToDictionary(row => row.GetInt64(0), row => SqlRowMapper.Log(row, 1));
        var rows =
            from table in tables
            from row in session.Rows($"SELECT * FROM {table}")
            let columns = Enumerable.Range(0, row.FieldCount).Select(i => Format(table, row, i))
            select $"{table} {string.Join(' ', columns)}";
        return [.. rows];

        string Format(string table, DbDataReader row, int column)
        {
            var name = row.GetName(column);
            var isRandom =
                Ignored.Contains(name) || name == (table == "segments" ? "newest" : "number");
            return $"{name}=" + row.GetValue(column) switch
            {
                _ when isRandom => "",
                long number when name == "log" => $"{logs[number]}",
                byte[] bytes => Convert.ToHexString(bytes),
                bool flag => flag ? "1" : "0",
                DBNull => "null",
                var value => $"{value}",
            };
        }
    }

    private async Task<TopicRecord> LoadAsync(int node)
    {
        await _nodes[node].Twin.LoadAsync(Topic, 1, default);
        return await _nodes[node].Real.LoadAsync(Topic, 1, default);
    }

    private async Task<StoreNews> ExchangeAsync(int node, TopicCommit commit)
    {
        var real = await _nodes[node].Real.ExchangeAsync(commit, 1);
        Assert.Equal(Describe(real), Describe(await _nodes[node].Twin.ExchangeAsync(commit, 1)));
        return real;
    }

    /// <summary>The simulated server has one writer at a time.</summary>
    private async Task RaceAsync(int[] nodes, TopicCommit commit)
    {
        var real = await Task.WhenAll(nodes.Select(at => _nodes[at].Real.ExchangeAsync(commit, 1)));
        foreach (var (node, news) in nodes.Zip(real))
        {
            var twin = await _nodes[node].Twin.ExchangeAsync(commit, 1);
            Assert.Equal(news.IsRefused, twin.IsRefused);
        }
    }

    private async Task CompareTablesAsync()
    {
        const string List = "SELECT name FROM sqlite_schema "
            + "WHERE type = 'table' AND name NOT LIKE 'sqlite%'";
        var (real, twin) = (_nodes[0].Real.Writer, _nodes[0].Twin.Writer);
        var tables = await twin.WithAsync(
            (session, _) =>
                session.Rows(List).Select(row => row.GetString(0)).Except(Ignored).ToList(),
            default);
        var expected = await real.WithAsync((session, _) => ReadRows(session, tables), default);
        var actual = await twin.WithAsync((session, _) => ReadRows(session, tables), default);
        Assert.True(
            expected.Order().SequenceEqual(actual.Order()),
            $"PostgreSQL has {string.Join("\n", expected.Except(actual))}\n"
            + $"The twin has {string.Join("\n", actual.Except(expected))}");
    }
}
