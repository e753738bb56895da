using Gossip.Actors.Protocol;

namespace Gossip.TestKit.Contracts;

/// <summary>Checks the list of banned and blocked peers.</summary>
internal sealed class StoreDenylistChecks : StoreChecks
{
    public async Task Exclusions_are_kept_by_identity_and_kind_and_replaced_as_a_whole()
    {
        Check.Empty(await Store.ExclusionsAsync(Go));
        var ban = new DenylistEntry(AuthorOf(2), DenylistKind.Ban, "a wrong signature", 5, 9);
        var block = new DenylistEntry(AuthorOf(2), DenylistKind.Block, "no reason", 6, null);
        var other = new DenylistEntry(AuthorOf(1), DenylistKind.Ban, "", 7, long.MaxValue);
        await Store.WriteExclusionAsync(block, Go);
        await Store.WriteExclusionAsync(ban with { Until = 8, Reason = "another" }, Go);
        await Store.WriteExclusionAsync(other, Go);
        await Store.WriteExclusionAsync(ban, Go);

        await ReopenAsync();
        Check.Equal([other, ban, block], (await Store.ExclusionsAsync(Go)).AsEnumerable());

        await Store.RemoveExclusionAsync(ban.Did, DenylistKind.Ban, Go);
        await Store.RemoveExclusionAsync(other.Did, DenylistKind.Block, Go);
        await Store.RemoveExclusionAsync(AuthorOf(9), DenylistKind.Ban, Go);
        await ReopenAsync();
        Check.Equal([other, block], (await Store.ExclusionsAsync(Go)).AsEnumerable());
    }
}
