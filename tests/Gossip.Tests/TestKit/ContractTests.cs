using System.Reflection;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.TestKit;
using Gossip.TestKit.Contracts;

namespace Gossip.Tests.Kit;

/// <summary>Checks that the contracts accept a custom component and reject a faulty one.</summary>
public sealed class ContractTests
{
    [Fact]
    public void Every_class_of_checks_is_part_of_a_contract()
    {
        var classes = typeof(StoreChecks).Assembly.GetTypes()
            .Where(type => type.BaseType == typeof(StoreChecks))
            .Except([typeof(RecoveredKeyChecks)]);

        Assert.Equal(new CheckList([.. classes]).Names, StoreContract.Checks);
        Assert.InRange(StoreContract.Checks.Count, 38, int.MaxValue);
        Assert.InRange(TransportContract.Checks.Count, 15, int.MaxValue);
    }

    [Fact]
    public async Task A_store_that_has_only_the_public_interface_passes_the_checks_of_keys()
    {
        var checks = StoreContract.Checks.Where(c => c.Contains("key", StringComparison.Ordinal));
        Assert.NotEmpty(checks);
        foreach (var check in checks)
        {
            var store = DispatchProxy.Create<IEntryStore, CustomStore>();
            await StoreContract.RunAsync(check, () => Task.FromResult(store));
        }
    }

    [Fact]
    public async Task A_store_that_loses_its_data_at_a_restart_fails()
    {
        var failure = await Assert.ThrowsAsync<ContractViolationException>(
            () => StoreContract.RunAsync(
                nameof(StoreConsumerChecks.Optional_a_position_inside_an_entry_is_kept),
                () => Task.FromResult<IEntryStore>(new MemoryStore())));

        Assert.Matches(
            "FindReaderAsync.*\nExpected: ConsumerOffset .*zoo.*\nActual: +null", failure.Message);
    }

    [Fact]
    public async Task A_transport_that_reports_the_wrong_peer_fails()
    {
        var network = new MemoryNetwork();

        var failure = await Assert.ThrowsAsync<ContractViolationException>(
            () => TransportContract.RunAsync(
                nameof(TransportChecks.Both_ends_know_who_the_other_is),
                "node:0",
                (_, times, sizes) => new MemoryTransport(
                    network, "node", Protocol.Some.Author(1), times, sizes, TimeProvider.System)));

        Assert.Contains("link.Dialer.Peer", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task An_unknown_check_is_refused() => Assert.ThrowsAsync<ArgumentException>(
        () => StoreContract.RunAsync("none", () => throw new InvalidOperationException()));

    [Fact]
    public async Task Every_assertion_can_fail()
    {
        int[] one = [1], two = [1, 2];
        Action[] wrong =
        [
            () => Check.True(false),
            () => Check.False(true),
            () => Check.Null(1),
            () => Check.NotNull(null),
            () => Check.Contains("b", "a"),
            () => Check.Equal((1, 2), (1, 3)),
            () => Check.Equal("a", "b"),
            () => Check.Equal(one, two),
            () => Check.Equal(two, one.AsEnumerable()),
            () => Check.Equal([2, 1], two.AsEnumerable()),
            () => Check.Empty(one),
            () => Check.Single(two),
            () => Check.Single(one.Skip(1)),
        ];

        Assert.All(wrong, check => Assert.Throws<ContractViolationException>(check));
        foreach (var outcome in new[] { Task.CompletedTask, Task.FromException(new IOException()) })
        {
            await Assert.ThrowsAsync<ContractViolationException>(
                () => Check.ThrowsAsync<TimeoutException>(() => outcome));
        }
    }

    /// <summary>Forwards the public interface, and hides the internal ones.</summary>
    public class CustomStore : DispatchProxy
    {
        private readonly MemoryStore _inner = new();

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(_inner, args);
    }
}
