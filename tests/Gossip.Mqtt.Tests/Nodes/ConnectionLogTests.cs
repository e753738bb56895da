using System.Collections.Concurrent;
using Gossip.Tests;
using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Tests;

[Row("G37")]
public sealed class ConnectionLogTests
{
    private static readonly MqttOptions Options = Brokers.Defaults with
    {
        Authenticate = (client, _) =>
            new(client.ClientId is "bad-1" or "bad-2" ? null : new MqttAccess("alice")),
    };

    [Fact]
    public async Task Every_connect_disconnect_and_refusal_is_logged_with_its_reason()
    {
        using var log = new InformationLog();

        await RunClientsAsync(Options with { LogConnections = true }, log);

        const string At = @" at 127\.0\.0\.1:\d+ ";
        string[] expected =
        [
            $"alice/a%0Ab{At}has connected, with a new session",
            $@"alice/a%0Ab{At}has disconnected \(disconnect\)",
            $"alice/a%0Ab{At}has connected, with a resumed session",
            $@"alice/a%0Ab{At}has disconnected \(session-taken-over\)",
            $"alice/a%0Ab{At}has connected, with a resumed session",
            $@"alice/a%0Ab{At}has disconnected \(connection-lost\)",
            $@"refused client bad-1{At}\(bad-credentials\)",
            $@"refused client bad-2{At}\(bad-credentials\)",
        ];
        Assert.Equal(expected.Length, log.Lines.Count);
        Assert.All(expected.Zip(log.Lines), pair => Assert.Matches(pair.First, pair.Second));
    }

    [Fact]
    public async Task By_default_only_the_first_refusal_of_a_kind_is_logged()
    {
        using var log = new InformationLog();

        await RunClientsAsync(Options, log);

        Assert.Contains("bad-1", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    private static async Task RunClientsAsync(MqttOptions options, InformationLog log)
    {
        await using var brokers = await Brokers.StartAsync(1, options, logs: log);
        await (await brokers.ConnectAsync(0, "a\nb")).DisconnectAsync();
        await brokers.ConnectAsync(0, "a\nb");
        (await brokers.ConnectAsync(0, "a\nb")).Reset();
        await Brokers.UntilAsync(() => brokers[0].Status().Connections == 0);
        await brokers.ConnectAsync(0, "bad-1");
        await brokers.ConnectAsync(0, "bad-2");
    }

    /// <summary>Keeps what is logged about clients at the default level.</summary>
    private sealed class InformationLog : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name is "Connected" or "Disconnected" or "Refused"
                && formatter(state, exception) is var line
                && line.StartsWith("The MQTT", StringComparison.Ordinal))
            {
                Lines.Enqueue(line);
            }
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
