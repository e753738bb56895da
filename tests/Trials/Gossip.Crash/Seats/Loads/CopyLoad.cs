using System.Collections.Concurrent;
using Gossip.Actors.Api.Contracts;
using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>
/// Runs an instance on a dump of one service's database, without the configured secret. It has a
/// rig of its own, so that it gets no other load, and nothing that it does excuses anything.
/// </summary>
internal sealed class CopyLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    private static readonly string[] CausedByCopy =
        [NodeProblemCodes.PeerRefused, NodeProblemCodes.KeyShared];

    private readonly string _service = int.IsOddInteger(rig.Settings.Seed) ? Shop : Billing;
    private readonly ConcurrentDictionary<long, bool> _published = [];
    private SeatRig? _copy;
    private volatile bool _isReady;
    private volatile bool _hasReportedRefusal;

    /// <summary>No message with a higher number is in the dump.</summary>
    private long _lastDumped;

    public override bool IsWarm => _isReady;

    public override async Task RunAsync(CancellationToken end)
    {
        await Rig.UntilAsync(
            () => Ledger.Handled.Any(each => each is { Service: Billing, Topic: Orders }),
            "billing has handled no order");
        var copy = _copy = await CreateCopyAsync();
        await using var stopping = Rig.Stop.Register(copy.End);
        await using var fleet = copy.Fleet;
        await fleet.StartAsync(_service);
        _isReady = true;
        var instance = fleet.Running.Single();
        await Task.WhenAll(
            RepeatAsync(1, _ => UseCopyAsync(instance), end),
            RepeatAsync(1, _ => CheckProductionAsync(), end));
        await fleet.StopAsync(instance);
    }

    public override Task JudgeAsync()
    {
        // Otherwise, the copy would pass without running its handlers.
        Judge(
            _copy!.Ledger.Handled.Any(each => _published.ContainsKey(each.Number)),
            "the copy has handled none of its own messages");
        Judge(_hasReportedRefusal, "the copy has never reported a refusal");
        var failed = _copy.Checks.Copy().Values.SelectMany(verdicts => verdicts.Examples ?? []);
        Judge(!failed.Any(), $"in the copy: {string.Join("; ", failed)}");
        return Task.CompletedTask;
    }

    public override void JudgeHistory()
    {
        if (_copy is null)
        {
            return;
        }

        Judge(_copy.Failure is null, $"in the copy: {_copy.Failure}");
        var handled = Ledger.Handled.Select(each => each.Number).ToHashSet();
        foreach (var number in _published.Keys)
        {
            Judge(!handled.Contains(number), $"a service has handled message {number} of the copy");
        }

        var arrived = _copy.Ledger.Handled.Select(each => each.Number)
            .Concat(_copy.Ledger.Requests.Keys);
        foreach (var number in arrived.Where(number => !_published.ContainsKey(number)))
        {
            Judge(number <= _lastDumped, $"message {number} has reached the copy");
        }
    }

    private void Judge(bool isKept, string violation) =>
        Checks.Judge(SeatCheck.Isolation, isKept, violation);

    private async Task<SeatRig> CreateCopyAsync()
    {
        var folder = Directory.CreateDirectory(Path.Combine(Rig.Folder, "copy")).FullName;
        var database = await Rig.Servers.Primary.CreateDatabaseAsync();
        await new SchemaDump(Rig.Servers.Primary, Path.Combine(folder, "dump"))
            .CopyAsync(Rig.AccessOf(_service).Database, database);
        _lastDumped = Ledger.NextNumber();
        return new(Rig.Settings, Rig.Servers, folder, text => Rig.Note($"the copy: {text}"))
        {
            CopyAccess = new(database, database) { Bootstrap = [.. Rig.Separate!.Addresses] },
        };
    }

    private async Task UseCopyAsync(SeatInstance instance)
    {
        var number = Ledger.NextNumber();
        _published[number] = true;
        await instance.CallAsync($"publish {Orders} {number}");
        if ((await ListProblemsAsync(instance)).Contains(NodeProblemCodes.PeerRefused))
        {
            _hasReportedRefusal = true;
        }
    }

    private Task CheckProductionAsync() => Task.WhenAll(Rig.Fleet.Serving.Select(async instance =>
    {
        var problems = (await ListProblemsAsync(instance)).Intersect(CausedByCopy).ToList();
        Judge(
            problems is [],
            $"{instance} has {string.Join(", ", problems)} at "
            + Rig.Timeline.Describe(SeatClock.Now));
    }));

    private static async Task<string[]> ListProblemsAsync(SeatInstance instance) =>
        (await instance.CallAsync("problems"))?.Split(' ') ?? [];
}
