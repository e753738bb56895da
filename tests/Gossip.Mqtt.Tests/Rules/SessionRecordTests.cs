using Gossip.Mqtt.Sessions;

namespace Gossip.Mqtt.Tests;

public sealed class SessionRecordTests
{
    /// <summary>Nodes have stored such bytes, so never change them to make a test pass.</summary>
    private static readonly byte[] Version1 = Convert.FromHexString(
        "01" + "016E" + "0163" + "070809" + "00" + "0A" + "010B" + "0C" + "0178" + "01"
        + "01" + "0123" + "02010005" + "0179"
        + "0D" + "01" + "0177" + "012A" + "01016B0176" + "01" + "0E");

    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(50);

    private static readonly SessionRecord Full = new(new("n", "c"), 7, 8)
    {
        Writes = 9,
        SeenAt = DateTimeOffset.UnixEpoch.AddTicks(10),
        DisconnectedAt = DateTimeOffset.UnixEpoch.AddTicks(11),
        Expiry = new(12),
        Cursor = "x",
        HasUsedQos2 = true,
        Subscriptions = [new("#", 2) { NoLocal = true, Id = 5, GroupStart = "y" }],
        WillDelay = new(13),
        Will = new(
            "w", "*"u8.ToArray(), new Dictionary<string, string> { ["k"] = "v" }, true, new(14)),
    };

    [Fact]
    public void Version_1_keeps_its_bytes()
    {
        Assert.Equal(Version1, SessionRecordFormat.Encode(Full));
        Assert.Equal(
            Version1, SessionRecordFormat.Encode(SessionRecordFormat.TryDecode(Version1)!));
    }

    [Fact]
    public void A_cut_record_or_an_unknown_version_is_not_read()
    {
        Assert.Null(SessionRecordFormat.TryDecode((byte[])[2, .. Version1[1..]]));
        Assert.All(
            Enumerable.Range(0, Version1.Length),
            length => Assert.Null(SessionRecordFormat.TryDecode(Version1.AsMemory(0, length))));
    }

    [Fact]
    public void A_later_connection_wins_although_its_clock_is_behind()
    {
        var first = new SessionRecord(Full.Client, 1, SessionRecord.NextConnection(null, Now));
        var second =
            new SessionRecord(Full.Client, 2, SessionRecord.NextConnection(first, Now.AddDays(-1)));

        Assert.True(second.Supersedes(first));
        Assert.False((first with { Writes = 100 }).Supersedes(second));
    }

    [Fact]
    public void Settling_wins_over_its_record_and_loses_to_the_next_one() => Assert.InRange(
        Full.Settle(Now).Version, Full.Version + 1, (Full with { Writes = 10 }).Version - 1);

    [Theory]
    [InlineData(3, 5, 3)]
    [InlineData(5, 2, 2)]
    public void A_will_is_due_after_its_delay_or_with_its_session(int delay, int expiry, int due)
    {
        var record = Full with
        {
            DisconnectedAt = Now,
            WillDelay = TimeSpan.FromSeconds(delay),
            Expiry = TimeSpan.FromSeconds(expiry),
        };
        Assert.False(record.IsDue(Now.AddSeconds(due - 0.1), TimeSpan.MaxValue));
        Assert.True(record.IsDue(Now.AddSeconds(due), TimeSpan.MaxValue));
        Assert.False(record.IsDue(Now.AddDays(1), TimeSpan.FromSeconds(-1)));
        Assert.True(record.CanResumeAt(Now.AddSeconds(expiry - 0.1)));
        Assert.False(record.CanResumeAt(Now.AddSeconds(expiry)));
    }
}
