using Gossip.TestKit;
using Gossip.TestKit.Contracts;

namespace Gossip.Tests.Storage;

/// <summary>Runs the contract of Gossip.TestKit against a built-in store.</summary>
[Row("E1")]
public abstract class StoreTestBase : StoreReaderTestBase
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

    [StoreTheory]
    [MemberData(nameof(IdChecks))]
    public Task The_store_indexes_message_ids(string check) =>
        StoreChecks.RunAsync(MessageIds.Find(check), OpenAsync);
}
