using System.Diagnostics;
using System.Globalization;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>One process of the <see cref="SeatApplication"/>, in a new directory. Thread-safe.
/// </summary>
internal sealed class SeatInstance : IAsyncDisposable
{
    /// <summary>So few calls fit into the pipe of a frozen process, and never block.</summary>
    private const int CallsMax = 500;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    private readonly Lock _gate = new();
    private readonly Dictionary<long, TaskCompletionSource<string?>> _calls = [];
    private readonly SeatRig _rig;
    private readonly SeatProxy _proxy;
    private readonly SeatReachability _reachability;
    private readonly SeatTimeline.Period _starting;
    private readonly Process _process;
    private volatile SeatTimeline.Period? _frozen;
    private volatile SeatTimeline.Period? _ending;
    private volatile string? _did;
    private volatile string? _refusal;
    private volatile bool _isListening;
    private volatile bool _hasLostSeat;
    private long _lastCall;
    private bool _isClosed;

    public SeatInstance(SeatRig rig, string service, int number, bool isOld)
    {
        (_rig, Number, IsOld) = (rig, number, isOld);
        var listen = Ports.FindAddress();
        _proxy = new(listen, () => rig.Links.Of(service, number));
        Host = new(
            service, rig.AccessOf(service), listen, _proxy.Address, Ports.FindAddress(),
            Ports.FindAddress(), rig.Settings.Routes != SeatRoutes.NoLink);
        _reachability = new(rig, this);
        _starting = rig.Timeline.Begin(Disturbance.Starting, this);
        var folder = Directory.CreateDirectory(Path.Combine(rig.Folder, $"{this}")).FullName;
        var program = isOld ? ReleaseProgram : typeof(SeatRun).Assembly.Location;
        _process = Process.Start(
            new ProcessStartInfo("dotnet", [program, SeatApplication.Verb, .. Host.ToArguments()])
            {
                WorkingDirectory = folder,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;

        // A read from a pipe can block the thread that begins it.
        Exit = Task.Run(() => FollowAsync(folder));
    }

    public static string ReleaseProgram => Path.Combine(
        SourceTree.Root, "artifacts", "bin", "ReleaseService", "release", "ReleaseService.dll");

    public int Number { get; }

    public SeatHost Host { get; }

    public string Service => Host.Service;

    /// <summary>Whether it runs the release.</summary>
    public bool IsOld { get; }

    /// <summary>The key of its seat, once it is ready.</summary>
    public string? Did => _did;

    public bool IsReady => _did is not null;

    /// <summary>Whether it answers calls, which it does before its node has started.</summary>
    public bool IsListening => _isListening;

    /// <summary>The error with which its node has refused to start.</summary>
    public string? Refusal => _refusal;

    public bool HasLostSeat => _hasLostSeat;

    /// <summary>Whether its last liveness probe has failed or was not answered.</summary>
    public bool FailsLiveness { get; set; }

    public TimeSpan StartedAt => _starting.From;

    /// <summary>Completes with the exit code, after all output has reached the ledger.</summary>
    public Task<int> Exit { get; }

    /// <summary>Whether the trial has done something that ends the process.</summary>
    public bool IsDoomed => _ending is not null;

    public bool IsFrozen => _frozen is not null;

    public override string ToString() => $"{Service}-{Number}{(IsOld ? "-old" : "")}";

    /// <returns>
    /// The answer, or null if the call has failed or its outcome is unknown. It can then still take
    /// effect at any later time.
    /// </returns>
    public async Task<string?> CallAsync(string call)
    {
        try
        {
            return await Send(call).WaitAsync(CallTimeout, TimeProvider.System, _rig.Stop);
        }
        catch (TimeoutException)
        {
            _rig.Ledger.RecordFailedCall("timeout");
            return null;
        }
    }

    public async Task<bool> ProbeAsync(SeatProbe probe) =>
        await CallAsync($"probe {probe}") is "passed";

    /// <summary>Records that the process is expected to end.</summary>
    /// <param name="since">When the cause began, if that was earlier.</param>
    public void Doom(TimeSpan? since = null)
    {
        lock (_gate)
        {
            _ending ??= _rig.Timeline.Begin(Disturbance.Ending, this, since);
            if (_isClosed)
            {
                _ending.Dispose();
            }
        }
    }

    public Task TerminateAsync()
    {
        Doom();
        return SignalAsync("-TERM");
    }

    public Task FreezeAsync()
    {
        _frozen = _rig.Timeline.Begin(Disturbance.Frozen, this);
        return SignalAsync("-STOP");
    }

    public async Task ResumeAsync()
    {
        using var period = _frozen;
        _frozen = null;
        await SignalAsync("-CONT");
    }

    public Task KillAsync()
    {
        Doom();
        _process.Kill();
        return Exit;
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private Task<string?> Send(string call)
    {
        lock (_gate)
        {
            if (_isClosed || _calls.Count >= CallsMax)
            {
                _rig.Ledger.RecordFailedCall("not-sent");
                return Task.FromResult<string?>(null);
            }

            var answer = _calls[++_lastCall] =
                new(TaskCreationOptions.RunContinuationsAsynchronously);
            try
            {
                _process.StandardInput.WriteLine($"{_lastCall} {call}");
            }
            catch (IOException)
            {
                // The process has ended, and the end of its output fails the call.
            }

            return answer.Task;
        }
    }

    private async Task SignalAsync(string signal)
    {
        if (!_process.HasExited)
        {
            using var kill = Process.Start("kill", [signal, $"{_process.Id}"]);
            await kill.WaitForExitAsync();
        }
    }

    private async Task<int> FollowAsync(string folder)
    {
        var logged = Task.Run(() => CopyLogAsync($"{folder}.log"));
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            Hear(line);
        }

        await logged;
        await _process.WaitForExitAsync();
        lock (_gate)
        {
            _isClosed = true;
            foreach (var call in _calls.Keys.ToArray())
            {
                _rig.Ledger.RecordFailedCall("unanswered");
                Answer(call, null);
            }

            _starting.Dispose();
            _ending?.Dispose();
        }

        _proxy.Dispose();
        Directory.Delete(folder, recursive: true);
        if (IsReady && !IsDoomed)
        {
            _rig.Abort($"{this} has ended by itself with code {_process.ExitCode}");
        }

        return _process.ExitCode;
    }

    private async Task CopyLogAsync(string path)
    {
        await using var file = new StreamWriter(path) { AutoFlush = true };
        string? unhandled = null;
        while (await _process.StandardError.ReadLineAsync() is { } line)
        {
            _rig.Log.Hear(Number - 1, line);
            await file.WriteLineAsync(line);

            // The runtime, the host and the probes all use these words.
            if (line.Contains("unhandled exception", StringComparison.OrdinalIgnoreCase))
            {
                unhandled ??= line;
            }
        }

        _rig.Checks.Judge(SeatCheck.Exception, unhandled is null, $"{this} logged: {unhandled}");
    }

    private void Hear(string line)
    {
        var ledger = _rig.Ledger;
        switch (line.Split(' '))
        {
            case ["listening"]:
                _isListening = true;
                break;
            case ["refused", .. var error]:
                _refusal = string.Join(' ', error);
                break;
            case ["seat-lost"] when _rig.Fleet.SupervisedSince is { } since:
                // The seat was taken at an unknown time before the instance noticed it.
                _hasLostSeat = true;
                Doom(since);
                break;
            case ["ready", var did]:
                _starting.Dispose();
                _did = did;
                break;
            case ["handled", var topic, var number, var time]:
                ledger.RecordHandling(
                    new(Service, topic, Parse(number)), new(new(Parse(time)), this));
                break;
            case ["journaled", var number, var position, var isReplay, var time]:
                ledger.Journaled.Enqueue(new(
                    Parse(number), Parse(position), bool.Parse(isReplay), new(Parse(time)), this));
                break;
            case ["script", .. var words]:
                _rig.Scripts.Hear(this, words);
                break;
            case ["threw"]:
                ledger.Count("handler_failures");
                break;
            case ["served", var number]:
                ledger.Requests.AddOrUpdate(Parse(number), 1, (_, count) => count + 1);
                break;
            case ["unreachable", var time, .. var seats]:
                _reachability.Hear(new(Parse(time)), string.Join(' ', seats));
                break;
            case ["done", var call, .. var answer]:
                Answer(Parse(call), string.Join(' ', answer));
                break;
            case ["failed", var call, var reason]:
                ledger.RecordFailedCall(reason);
                Answer(Parse(call), null);
                break;
        }
    }

    private void Answer(long call, string? answer)
    {
        lock (_gate)
        {
            _calls.Remove(call, out var waiting);
            waiting?.SetResult(answer);
        }
    }
}
