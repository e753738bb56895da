using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Storage;
using Gossip.TestKit.Contracts;

namespace Gossip.Tests.Storage;

/// <summary>Checks the index of message ids, which only the built-in stores have.</summary>
internal sealed class MessageIdChecks : StoreChecks
{
    private readonly TestLog _other = new(Topic, 2);

    private IMessageIdStore Ids => (IMessageIdStore)Store;

    public async Task An_id_is_found_with_its_copies_until_its_log_is_closed()
    {
        Log.Add([new(new byte[1]), With("a", 1), With("b", 1)], time: 100);
        _other.Add([With("b", 2), With("a", 1)], time: 9_000);
        await CommitAsync(Log.Append(1, 1, position: 1) with { Arrived = 200 });
        await CommitAsync(_other.Append(1, 1) with { Arrived = 300 });
        await ReopenAsync();
        await LoadAsync();

        var (first, second) = (Log[1], _other[1]);
        Assert.Equal(
            [
                (new Receipt(first.Id, first.Dot, 1, 1), 100L),
                (new Receipt(second.Id, second.Dot, 1, 0), 300L),
            ],
            (await FindAsync("a")).Select(m => (m.Receipt, m.Time)).OrderBy(m => m.Time));
        Assert.Empty(await FindAsync("c"));
        var copies = Assert.Single(await CopiesAsync());
        Assert.Equal((new(1, 1), second.Id), (copies.Key, Assert.Single(copies).Receipt.Entry));
        Assert.Empty(await Ids.FindCopiesAsync(Id, Log.Id, new(1, 9), (_, _) => false, Go));

        await CommitAsync(_other.Batch() with { Logs = [_other.Record(1, 0, _other.ClosedAt(1))] });
        Assert.Single(await FindAsync("a"));
        Assert.Empty(await CopiesAsync());
    }

    public async Task Each_id_of_several_large_entries_is_found_with_its_own_message()
    {
        int[] sizes = [23, 7, 35];
        foreach (var size in sizes)
        {
            Log.Add([.. Enumerable.Range(0, size).Select(i => With($"{size}-{i}", (byte)i))], size);
        }

        await CommitAsync(Log.Append(1, 3, position: 1) with { Arrived = 200 });
        await ReopenAsync();

        for (var seq = 1; seq <= sizes.Length; seq++)
        {
            var entry = Log[seq];
            foreach (var (index, payload) in entry.Payloads.Index())
            {
                var found = Assert.Single(await FindAsync(payload.HeaderOf("message-id")!));
                Assert.Equal(new(entry.Id, entry.Dot, index, seq), found.Receipt);
                Assert.Equal(IdentifiedMessage.ContentOf(payload), found.Content);
                Assert.Equal(entry.Header.Time, found.Time);
            }
        }
    }

    public async Task An_id_expires_only_when_it_is_old_and_its_entry_is_deleted()
    {
        Log.PayloadBytes = 1;
        Log.Add([With("deleted", 1)], time: 100);
        _ = Log[1023];
        Log.Add([With("kept", 1)], time: 100);
        await CommitAsync(Log.Append(1, 1024, position: 1) with { Arrived = 200 });
        await CommitAsync(Log.Batch() with
        {
            Logs = [Log.Record(1024, 1024) with { Floor = 1024, FloorMax = 1024 }],
        });

        await Ids.ExpireIdsAsync(100, Go);
        Assert.Equal(1, Assert.Single(await FindAsync("deleted")).Receipt.Position);

        await Ids.ExpireIdsAsync(101, Go);
        Assert.Empty(await FindAsync("deleted"));
        Assert.Single(await FindAsync("kept"));
    }

    public async Task The_last_time_of_a_member_is_kept()
    {
        await Ids.WriteMembersAsync([new(AuthorOf(1), 5), new(AuthorOf(2), 6)], Go);
        await Ids.WriteMembersAsync([new(AuthorOf(1), 0)], Go);
        await ReopenAsync();

        Assert.Equal(
            [new(AuthorOf(1), 0), new KeyValuePair<Did, long>(AuthorOf(2), 6)],
            (await Ids.ReadMembersAsync(Go)).OrderBy(member => member.Value));
    }

    public async Task A_deleted_member_stays_deleted()
    {
        await Ids.WriteMembersAsync([new(AuthorOf(1), 5), new(AuthorOf(2), 6)], Go);
        await Ids.DeleteMembersAsync([AuthorOf(1), AuthorOf(3)], Go);
        await ReopenAsync();

        Assert.Equal(AuthorOf(2), Assert.Single(await Ids.ReadMembersAsync(Go)).Key);
    }

    public async Task Only_the_authors_of_messages_with_ids_are_listed()
    {
        Log.Add([With("a", 1)], time: 100);
        await CommitAsync(Log.Append(1, 1, position: 1));
        await CommitAsync(_other.Append(1, 1));

        Assert.Equal(Log.Id.Author, Assert.Single(await Ids.ReadIdAuthorsAsync(Go)));
    }

    private static Payload With(string id, byte data) =>
        new(new[] { data }, [new("message-id", id)]);

    private async Task<IdentifiedMessage[]> FindAsync(string id)
    {
        var hash = IdentifiedMessage.HashOf(Id, id);
        var alone = (await Ids.FindIdsAsync(Id, [hash], _ => true, Go))[0];

        // A store may look up many ids in another way than one.
        UInt128[] many = [.. Enumerable.Range(0, 70).Select(unknown => (UInt128)unknown), hash];
        var together = await Ids.FindIdsAsync(Id, many, _ => true, Go);
        Assert.Equal(alone, together[70]);
        Assert.All(together[..70], Assert.Empty);
        return alone;
    }

    private Task<ILookup<MessageSlot, IdentifiedMessage>> CopiesAsync() =>
        Ids.FindCopiesAsync(Id, Log.Id, new(1, 9), (_, _) => true, Go);
}
