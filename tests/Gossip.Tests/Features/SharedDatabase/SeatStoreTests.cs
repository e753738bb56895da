using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Keys;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.TestKit;
using Gossip.TestKit.Contracts;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Seats;

/// <summary>Runs every statement of a store on the tables that all seats share.</summary>
[Row("G43")]
[Slow]
public sealed class SeatStoreTests(PostgresServer server)
    : StoreReaderTestBase, IClassFixture<PostgresServer>, IAsyncLifetime
{
    /// <summary>The checks of behavior that a shared store changes on purpose.</summary>
    private static readonly string[] Different =
    [
        // It merges or refuses what one writer must never repeat. See SharedStoreTests.
        "A_batch_that_breaks_a_rule_leaves_nothing_behind",
        "A_closure_takes_entries_out_of_delivery_and_never_lifts",
        "A_key_that_is_used_twice_is_a_bug_and_changes_nothing",
        "Delivery_is_read_in_the_order_of_positions_across_logs",

        // The server's clock dates its entries. See SharedRetentionTests.
        "A_recovered_key_expires_and_a_clock_leap_does_not_age_it",
        "A_survey_says_when_the_newest_arrived",
        "Arrivals_move_with_a_clock_that_was_set",
        "Optional_only_old_keys_with_a_content_hash_expire",

        // Its commits cannot be canceled, and its topics have no owners.
        "A_cancelled_call_does_nothing",
        "Unconfirmed_keys_are_kept_until_a_commit_replaces_them",
    ];

    private static readonly CheckList Optional =
        new(typeof(RecoveredKeyChecks), typeof(MessageIdChecks));

    private PostgresSeatRegistry? _registry;

    public static TheoryData<string> Checks =>
        [.. StoreContract.Checks.Concat(Optional.Names).Except(Different)];

    [StoreTheory]
    [MemberData(nameof(Checks))]
    public Task The_store_passes_its_contract(string check) => Optional.Names.Contains(check)
        ? StoreChecks.RunAsync(Optional.Find(check), OpenAsync)
        : StoreContract.RunAsync(check, OpenAsync);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_registry is not null)
        {
            await _registry.DisposeAsync();
        }
    }

    protected override async Task<IEntryStore> OpenAsync()
    {
        if (_registry is null)
        {
            using var key = P256Signer.Generate();
            var user = new SeatUser($"{key.Self}", "shop", 1);
            var connections = new PostgresConnections(new(server.DefaultDatabase));
            _registry = new PostgresSeatRegistry(
                new(connections, user.Instance), user, TimeProvider.System,
                NullLogger.Instance);
            await _registry.OpenAsync(default);
            await _registry.CreateAsync(key.Self, "", default);
        }

        var seat = Assert.Single((await _registry.ListAsync(default)).Seats);
        return await SoleWriter.OpenAsync(await _registry.OpenStoreAsync(seat, default));
    }
}
