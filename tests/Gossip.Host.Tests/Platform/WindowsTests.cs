using System.Runtime.InteropServices;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Platform;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests.Platform;

/// <summary>Imitates how Windows runs and stops a console program and a service.</summary>
public sealed class WindowsTests
{
    [Theory]
    [InlineData(PosixSignal.SIGHUP, true)] // The window is closed.
    [InlineData(PosixSignal.SIGTERM, true)] // The system shuts down.
    [InlineData(PosixSignal.SIGINT, false)] // Ctrl+C, which a second one must be able to follow.
    public void A_handler_whose_return_ends_the_process_starts_the_shutdown_and_then_waits(
        PosixSignal signal, bool waits)
    {
        var token = CancellationToken.None;
        var waitedForShutdown = false;
        using var interrupt = new Interrupt(
            () => waitedForShutdown = token.IsCancellationRequested, CancellationToken.None);
        token = interrupt.Token;

        interrupt.OnSignal(new(signal));

        Assert.True(token.IsCancellationRequested);
        Assert.Equal(waits, waitedForShutdown);
    }

    [Fact]
    public void Stopping_the_service_starts_the_shutdown()
    {
        using var service = new CancellationTokenSource();
        using var interrupt = new Interrupt(hold: null, service.Token);
        Assert.False(interrupt.Token.IsCancellationRequested);

        service.Cancel();

        Assert.True(interrupt.Token.IsCancellationRequested);
    }

    [Fact]
    public async Task The_error_that_ends_a_service_becomes_one_event()
    {
        var log = new EventList();
        using var error = new ServiceOutput(log, LogLevel.Warning);

        var code = await GossipCommand.RunAsync(
            ["member", "--no-such-flag"], new(isJson => new(TextWriter.Null, error, isJson)));

        Assert.Equal(ExitCode.Usage, code);
        var (level, text) = Assert.Single(log.Events);
        Assert.Equal(LogLevel.Warning, level);
        Assert.Contains("--no-such-flag", text, StringComparison.Ordinal);
    }

    private sealed class EventList : ILogger
    {
        public List<(LogLevel Level, string Text)> Events { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            Events.Add((logLevel, formatter(state, exception)));
    }
}
