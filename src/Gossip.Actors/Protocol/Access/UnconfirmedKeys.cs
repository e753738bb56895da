using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Keys that this node knows only from the offer of a peer that it did not know either. Such a peer
/// may be a revoked member that offers the policy up to its invitation, and no node can tell that
/// from the whole policy. So the topic is not shared with these keys; they only exchange offers.
/// </summary>
internal sealed class UnconfirmedKeys(TopicState topic, IEnumerable<Did> stored)
{
    public ImmutableSortedSet<Did> Keys { get; private set; } = [.. stored];

    /// <summary>The keys with which the topic is shared.</summary>
    public ReadAccess Readers => topic.Permissions.Readers.Except(Keys);

    /// <summary>Records the keys that an offer names, and those that it lets read.</summary>
    /// <param name="from">The peer that made the offer.</param>
    /// <param name="accepted">The entries, in the order in which they were accepted.</param>
    /// <param name="before">The permissions before the offer.</param>
    /// <param name="self">This node.</param>
    public void Note(Did from, IEnumerable<Entry> accepted, Permissions before, Did self)
    {
        // A node that is joining takes its first policy from any peer. An unconfirmed key can make
        // a node look like that, by revoking it and all that it has delivered.
        if (Keys.IsEmpty && !before.Readers.Allow(self)
            && topic.Logs.ReadOnlyValues.All(log => log.Delivered == 0))
        {
            return;
        }

        // A key that a known one names as its next key is known too.
        HashSet<Did> known = [self, .. before.Replaced.Except(Keys)];
        var named = new List<Did>();
        foreach (var entry in accepted.Where(entry => topic.Policy.Holds(entry.Id)))
        {
            var next = entry.Header.Statement?.Successor;
            if (next is not null && IsKnown(entry.Header.Log.Author))
            {
                known.Add(next);
            }
            else if ((next ?? PolicyEntry.Of(entry).Grantee) is { } key)
            {
                named.Add(key);
            }
        }

        if (!IsKnown(from))
        {
            // The offer may also have put an entry into effect that was held before.
            named.AddRange(topic.Permissions.Governors);
            named.AddRange(topic.Permissions.Invited.Select(invitation => invitation.Author));
            Change(Keys.Union(named.Where(key => !IsKnown(key))));
        }

        bool IsKnown(Did key) =>
            known.Contains(key) || (before.Readers.Allow(key) && !Keys.Contains(key));
    }

    /// <summary>
    /// Confirms all keys if these digests, which a known peer holds too, cover the whole policy.
    /// </summary>
    public void Compare(IEnumerable<LogDigest> heldByBoth)
    {
        if (!Keys.IsEmpty && topic.Durable.Values.Where(IsPolicy).ToHashSet()
            .SetEquals(heldByBoth.Where(IsPolicy)))
        {
            Change([]);
        }

        bool IsPolicy(LogDigest digest) => topic.IsPolicyLog(digest.Log);
    }

    /// <summary>Confirms a member at the operator's request, or declines.</summary>
    public void Confirm(Did who, CallId call, Outbox outbox)
    {
        if (topic.Permissions.IsPublic)
        {
            outbox.Add(new Effect.Decline(
                call, "topic-public", "A public topic has no members to confirm."));
        }
        else if (topic.Permissions.Owner is null || !topic.Permissions.Readers.Allow(who))
        {
            outbox.Add(new Effect.Decline(
                call, "member-unknown",
                $"{who} is not invited to this topic in the policy that this node holds."));
        }
        else
        {
            Change(Keys.Remove(who));
            topic.Next.ChangesRights = true;
            topic.Next.Confirmations.Add(call);
        }
    }

    private void Change(ImmutableSortedSet<Did> keys)
    {
        if (!keys.SetEquals(Keys))
        {
            Keys = keys;
            topic.Next.Unconfirmed = [.. keys];
            topic.Next.ChangesRights = true;
        }
    }
}
