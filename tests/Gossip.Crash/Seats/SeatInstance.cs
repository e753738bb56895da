using System.Diagnostics;
using System.Globalization;

namespace Gossip.Crash;

/// <summary>One process of the <see cref="SeatApplication"/>, in a new directory. Thread-safe.
/// </summary>
internal sealed class SeatInstance : IAsyncDisposable
{
    /// <summary>So few calls fit into the pipe of a frozen process, and never block.</summary>
    private const int CallsMax = 100;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, TaskCompletionSource<string?>> _calls = [];

    private readonly TaskCompletionSource<TimeSpan> _ready =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly SeatLedger _ledger;
    private readonly Process _process;
    private long _lastCall;
    private bool _isClosed;

    public SeatInstance(int number, string folder, string database, SeatLedger ledger, NodeLog log)
    {
        (Number, _ledger) = (number, ledger);
        var data = Directory.CreateDirectory(Path.Combine(folder, $"{number}")).FullName;
        _process = Process.Start(new ProcessStartInfo(
            "dotnet", [typeof(SeatRun).Assembly.Location, SeatApplication.Verb, data, database])
        {
            WorkingDirectory = data,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Exit = FollowAsync(data, log);
    }

    public int Number { get; }

    /// <summary>The key of its seat, once it is ready.</summary>
    public string Did { get; private set; } = "";

    /// <summary>Completes with the time that the process needed to become ready.</summary>
    public Task<TimeSpan> Ready => _ready.Task;

    /// <summary>Completes with the exit code, after all output has reached the ledger.</summary>
    public Task<int> Exit { get; }

    /// <summary>Whether the trial has done something that ends the process.</summary>
    public bool IsDoomed { get; private set; }

    public bool IsFrozen { get; private set; }

    public override string ToString() => $"instance {Number}";

    /// <returns>The answer, or null if the call has failed or its outcome is unknown.</returns>
    public Task<string?> CallAsync(string call)
    {
        lock (_gate)
        {
            if (_isClosed || _calls.Count >= CallsMax)
            {
                _ledger.RecordFailedCall("not-sent");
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

    public Task TerminateAsync() => SignalAsync("-TERM");

    public Task FreezeAsync()
    {
        IsFrozen = true;
        return SignalAsync("-STOP");
    }

    public Task ResumeAsync()
    {
        IsFrozen = false;
        return SignalAsync("-CONT");
    }

    public void Kill()
    {
        IsDoomed = true;
        _process.Kill();
    }

    public async ValueTask DisposeAsync()
    {
        Kill();
        await Exit;
        _process.Dispose();
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private async Task SignalAsync(string signal)
    {
        if (_process.HasExited)
        {
            throw new SeatTrialException($"{this} has ended with code {_process.ExitCode}");
        }

        IsDoomed = true;
        using var kill = Process.Start("kill", [signal, $"{_process.Id}"]);
        await kill.WaitForExitAsync();
    }

    private async Task<int> FollowAsync(string data, NodeLog log)
    {
        var logged = CopyLogAsync($"{data}.log", log);
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            Hear(line.Split(' ', 3));
        }

        lock (_gate)
        {
            _isClosed = true;
            foreach (var call in _calls.Keys.ToArray())
            {
                _ledger.RecordFailedCall("unanswered");
                Answer(call, null);
            }
        }

        await logged;
        await _process.WaitForExitAsync();
        Directory.Delete(data, recursive: true);
        return _process.ExitCode;
    }

    private async Task CopyLogAsync(string path, NodeLog log)
    {
        await using var file = new StreamWriter(path) { AutoFlush = true };
        while (await _process.StandardError.ReadLineAsync() is { } line)
        {
            log.Hear(Number - 1, line);
            await file.WriteLineAsync(line);
        }
    }

    private void Hear(string[] line)
    {
        switch (line)
        {
            case ["ready", var did]:
                Did = did;
                _ready.SetResult(Stopwatch.GetElapsedTime(_began));
                break;
            case ["handled" or "threw", var number]:
                _ledger.RecordDelivery(Parse(number), isHandled: line[0] == "handled");
                break;
            case ["done", var call, var answer]:
                Answer(Parse(call), answer);
                break;
            case ["failed", var call, var reason]:
                _ledger.RecordFailedCall(reason);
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
