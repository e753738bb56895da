using Gossip.Actors.Storage;
using Gossip.TestKit;
using Gossip.TestKit.Contracts;
using Gossip.Tests.Cursors;

namespace Gossip.Tests.Storage;

/// <summary>Runs the contract of Gossip.TestKit against a built-in store.</summary>
[Row("E1")]
public abstract class StoreTestBase
{
    protected static readonly CancellationToken Go = CancellationToken.None;
    private static readonly CheckList Recovery = new(typeof(RecoveredKeyChecks));
    private static readonly CheckList MessageIds = new(typeof(MessageIdChecks));

    public static TheoryData<string> IdChecks => [.. MessageIds.Names];

    public static TheoryData<string> Checks => [.. StoreContract.Checks];

    public static TheoryData<string> RecoveryChecks => [.. Recovery.Names];

    [StoreTheory]
    [Row("C7")]
    [Row("D12")]
    [Row("D13")]
    [Row("E3")]
    [Row("E6")]
    [Row("G1")]
    [Row("G12")]
    [Row("G13")]
    [Row("G14")]
    [MemberData(nameof(Checks))]
    public Task The_store_passes_its_contract(string check) =>
        StoreContract.RunAsync(check, OpenAsync);

    [StoreTheory]
    [Row("G12")]
    [MemberData(nameof(RecoveryChecks))]
    public Task The_store_keeps_recovered_keys(string check) =>
        StoreChecks.RunAsync(Recovery.Find(check), OpenAsync);

    [StoreFact]
    public async Task A_reader_that_fails_over_gets_exactly_what_its_cursor_does_not_cover()
    {
        await using var store = await OpenAsync();
        var read = 0;
        for (var seed = 0; seed < (store is MemoryStore ? 40 : 6); seed++)
        {
            read += await new FailoverRun(seed).RunAsync(store);
        }

        Assert.InRange(read, 200, int.MaxValue);
    }

    [StoreFact]
    public async Task A_start_at_a_time_finds_the_first_such_entry_although_clocks_go_back()
    {
        await using var store = await OpenAsync();
        var log = new TestLog(new("times"), 1);
        var replica = await Replica.OpenAsync(store, new("times"));
        for (var seq = 1; seq <= 2100; seq++)
        {
            log.Add([new("m"u8.ToArray())], seq is > 1030 and < 2090 ? 5 : seq);
        }

        await replica.DeliverAsync(log.Range(1, 1040));
        await replica.DeliverAsync(log.Range(1041, 2100));

        foreach (var (time, first) in new[] { (0, 1), (1029, 1029), (1031, 2090), (2101, 2101) })
        {
            var start = Actors.StartAt.Time(DateTimeOffset.FromUnixTimeMilliseconds(time));
            Assert.Equal(first - 1, (await replica.ReadAsync(start)).Start.Position);
        }
    }

    [StoreTheory]
    [MemberData(nameof(IdChecks))]
    public Task The_store_indexes_message_ids(string check) =>
        StoreChecks.RunAsync(MessageIds.Find(check), OpenAsync);

    /// <summary>Opens the store of this test, which is empty at first.</summary>
    protected abstract Task<IEntryStore> OpenAsync();
}
