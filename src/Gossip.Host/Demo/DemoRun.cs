using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Demo;

/// <summary>
/// Shows convergence with real processes: publish through all nodes, kill one under load and bring
/// it back, cut all off from one another and heal that, then compare roots and every payload.
/// </summary>
internal sealed class DemoRun : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private readonly DemoSettings _settings;
    private readonly TimeProvider _time;
    private readonly LineOutcomes _outcomes;
    private readonly DemoProgress _progress;
    private readonly TcpProxy[] _relays;
    private readonly DemoNode[] _members;
    private readonly LoadGenerator _loadGenerator;

    public DemoRun(DemoSettings settings, Terminal terminal, TimeProvider time)
    {
        _settings = settings;
        _time = time;
        _outcomes = new(settings.Lines);
        _progress = new(terminal, _outcomes, time);
        using var free = new FreeAddresses(settings.Nodes);
        _relays = [.. Enumerable.Range(0, settings.Nodes).Select(i => new TcpProxy(free[i]))];
        _members = Members(free);
        _loadGenerator = new(_members, _outcomes, time);
    }

    public IEnumerable<DemoNode> Nodes => _members;

    public async Task<DemoReport> RunAsync(CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var ticking = _progress.RunAsync(ended.Token);
        try
        {
            return await RunStepsAsync(stop);
        }
        finally
        {
            await ended.CancelAsync();
            await ticking;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _members)
        {
            node.Dispose();
        }

        foreach (var tcpProxy in _relays)
        {
            await tcpProxy.DisposeAsync();
        }
    }

    private async Task<DemoReport> RunStepsAsync(CancellationToken stop)
    {
        await StartAsync(stop);
        var twoThirds = _outcomes.Count * 2 / 3;
        _progress.Say($"publishing {Plural.Of(_outcomes.Count, "line")} through all nodes");
        var publishing = _loadGenerator.PublishAsync(..twoThirds, stop);
        await KillOneAsync(publishing, stop);
        await publishing;
        await CutOffAsync(stop);
        await _loadGenerator.PublishAsync(twoThirds.., stop);
        await HealAsync(stop);
        return await CompareAsync(stop);
    }

    /// <summary>Creates the nodes, the seed first. Each is dialled through its own proxy.</summary>
    private DemoNode[] Members(FreeAddresses free)
    {
        var members = new DemoNode[_settings.Nodes];
        for (var i = 0; i < members.Length; i++)
        {
            members[i] = new(
                i, Path.Combine(_settings.Directory, $"node-{i + 1}"), free[i].ToString(),
                _relays[i].Address, [.. members[..i].Select(node => node.Address)]);
        }

        return members;
    }

    private async Task StartAsync(CancellationToken stop)
    {
        _progress.Say("waiting for the seed node to start");
        await _members[0].StartAsync(_settings, _time);
        if (_members.Length > 1)
        {
            await StartMembersAsync(stop);
        }

        _progress.Say(
            $"all nodes are running and connected ({Plural.Of(_members.Length, "node")})");
    }

    private async Task StartMembersAsync(CancellationToken stop)
    {
        _progress.Say($"waiting for {Plural.Of(_members.Length - 1, "member node")} to start");
        await Task.WhenAll(_members[1..].Select(node => node.StartAsync(_settings, _time)));
        _progress.Say("waiting for the nodes to connect");
        if (!await ConnectedAsync(_members, connected => connected > 0, stop))
        {
            throw CommandException.Failed("not-connected",
                $"Not all nodes were connected within {_settings.ReadyTimeout.TotalSeconds:F0} s.");
        }
    }

    private async Task KillOneAsync(Task publishing, CancellationToken stop)
    {
        if (_members.Length < 2)
        {
            return;
        }

        var third = _outcomes.Count / 3;
        while (_outcomes.Acknowledged < third && !publishing.IsCompleted)
        {
            await Task.Delay(Pause, _time, stop);
        }

        var victim = _members[1];
        await victim.KillAsync(stop);
        _progress.Say(
            $"killed node {victim.Index + 1} (SIGKILL) under load; waiting for it to restart");
        await victim.StartAsync(_settings, _time);
        _progress.Say(
            $"node {victim.Index + 1} restarted on its data directory; "
            + $"{Plural.Of(_outcomes.Unknown, "line")} with an unknown outcome");
    }

    private async Task CutOffAsync(CancellationToken stop)
    {
        if (_members.Length < 2)
        {
            return;
        }

        Array.ForEach(_relays, tcpProxy => tcpProxy.Cut());
        if (!await ConnectedAsync(_members, connected => connected == 0, stop))
        {
            throw NotCutOff();
        }

        _progress.Say("partitioned all nodes from one another; publishing on all sides");
    }

    /// <summary>Ends the partition. Fails when nodes were connected during it.</summary>
    private async Task HealAsync(CancellationToken stop)
    {
        if (_members.Length < 2)
        {
            return;
        }

        foreach (var node in _members)
        {
            var status = await node.Client!.GetAsync(
                "/status", ApiJson.Shared.StatusShape, stop);
            if (status.PeersConnected > 0)
            {
                throw NotCutOff();
            }
        }

        Array.ForEach(_relays, tcpProxy => tcpProxy.Heal());
        _progress.Say("healed the partition; waiting for the nodes to converge");
    }

    private static CommandException NotCutOff() => CommandException.Failed("not-cut-off",
        "The nodes stayed connected during the partition, so the demo did not test one.");

    private async Task<DemoReport> CompareAsync(CancellationToken stop)
    {
        var check = new ConvergenceCheck(_members, _outcomes, _time);
        var converged = await check.ConvergeAsync(_settings.ConvergeTimeout, stop);
        await check.ReadAsync(stop);
        if (converged && await ResolveAsync(check, stop))
        {
            converged = await check.ConvergeAsync(_settings.ConvergeTimeout, stop);
            await check.ReadAsync(stop);
        }

        if (check.Phantoms > 0)
        {
            throw CommandException.Failed("phantoms",
                $"The nodes have {Plural.Messages(check.Phantoms)} that the demo did not publish.");
        }

        return new(converged, _members.Length, check.Published().LongCount(),
            check.Lost(), check.Duplicates(),
            Math.Round(_progress.Elapsed.TotalSeconds, 3), check.Roots);
    }

    /// <summary>
    /// Publishes the lines with an unknown outcome that no node has again. True if there were any.
    /// </summary>
    private async Task<bool> ResolveAsync(ConvergenceCheck check, CancellationToken stop)
    {
        var unknown = Enumerable.Range(0, _outcomes.Count)
            .Where(line => _outcomes.OutcomeOf(line) == LineOutcomes.Outcome.Unknown)
            .ToArray();
        var missing = unknown.Where(line => !check.IsAnywhere(line)).ToArray();
        if (unknown.Length > 0)
        {
            _progress.Say(
                $"of {Plural.Of(unknown.Length, "line")} with an unknown outcome, "
                + $"{unknown.Length - missing.Length} had been published; publishing the other "
                + $"{missing.Length} again");
        }

        foreach (var line in missing)
        {
            await _loadGenerator.PublishAsync(line..(line + 1), stop);
        }

        return missing.Length > 0;
    }

    private async Task<bool> ConnectedAsync(
        DemoNode[] members, Predicate<int> expected, CancellationToken stop)
    {
        var started = _time.GetTimestamp();
        while (_time.GetElapsedTime(started) < _settings.ReadyTimeout)
        {
            var statuses = await Task.WhenAll(members.Select(node => node.Client!.GetAsync(
                "/status", ApiJson.Shared.StatusShape, stop)));
            if (statuses.All(status => expected(status.PeersConnected)))
            {
                return true;
            }

            await Task.Delay(Pause, _time, stop);
        }

        return false;
    }
}
