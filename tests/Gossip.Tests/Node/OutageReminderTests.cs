using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Npgsql;

namespace Gossip.Tests.Runtime;

[Row("G55")]
public sealed class OutageReminderTests
{
    private readonly LoggedWarnings _lines = new() { Level = LogLevel.Information };
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void An_outage_of_three_hours_logs_its_beginning_five_reminders_and_its_end()
    {
        var log = new OutageLog(_lines, _time);

        // Some reviews find no failure, as when a full server lets an attempt succeed.
        for (var review = 0; review <= 3 * 1800; review++)
        {
            log.Review(review % 2 == 0 ? "It is down." : null);
            _time.Advance(TimeSpan.FromSeconds(2));
        }

        _time.Advance(TimeSpan.FromSeconds(4));
        log.Review(null);
        log.Review(null);
        log.Note("It is down again.");

        string[] expected =
        [
            "begun", " 1 minute", " 5 minute", " 25 minute", " 85 minute", " 145 minute",
            "ended after about 10801 ", "down again",
        ];
        Assert.Equal(expected.Length, _lines.With("").Length);
        Assert.All(expected.Zip(_lines.With("")), pair => Assert.Contains(pair.First, pair.Second));
    }

    [Theory]
    [InlineData(PostgresErrorCodes.AdminShutdown, true)]
    [InlineData(PostgresErrorCodes.CannotConnectNow, true)]
    [InlineData(PostgresErrorCodes.ReadOnlySqlTransaction, true)]
    [InlineData(PostgresErrorCodes.DiskFull, true)]
    [InlineData(PostgresErrorCodes.InvalidPassword, false)]
    [InlineData(PostgresErrorCodes.InsufficientPrivilege, false)]
    [InlineData(PostgresErrorCodes.DataCorrupted, false)]
    public void An_error_that_needs_a_person_is_no_outage(string code, bool isOutage)
    {
        var cause = new PostgresException("text", "ERROR", "ERROR", code);
        var error = PostgresErrors.Classify(cause).ToException("shop", cause);

        Assert.Equal(isOutage, OutageLog.IsCause(CallErrors.Of(error)));
        Assert.Equal(isOutage, error.CanPass);
    }
}
