namespace Gossip.Actors.Messaging.Reading.Start;

/// <summary>Finds out what a <see cref="StartAt"/> means in this node's copy of a topic.</summary>
internal sealed class StartFinder(
    TopicRef topic, TopicReader reader, TopicFrontiers frontiers, ICursorCatchUp catchUp)
{
    /// <exception cref="GossipException">
    /// cursor-invalid, cursor-other-node, position-ahead, store-…, stopped.
    /// </exception>
    public async Task<ReadStart> FindAsync(StartAt start, CancellationToken stop)
    {
        switch (start)
        {
            case StartAt.Next:
                return new(new(reader.Newest, 0));
            case StartAt.AtOffset(var offset):
                return new(offset);
            case StartAt.AfterPosition({ Position: not 0 } last):
                await reader.CheckAsync(topic.Name, last.Position, stop).ConfigureAwait(false);
                return new(MessageOffset.After(
                    last,
                    await reader.CountMessagesAsync(topic.Name, last, stop).ConfigureAwait(false)));
            case StartAt.BeforeEnd(var messages):
                return new(await BeforeEndAsync(messages, stop).ConfigureAwait(false));
            case StartAt.AtTime(var time):
                var earlier = await frontiers.BeforeAsync(time, stop).ConfigureAwait(false);

                // What is already deleted is not reported as missed, because it may be older.
                var deleted = frontiers.Deleted.Union(frontiers.Gaps);
                return await AfterAsync(new(earlier, deleted), stop).ConfigureAwait(false);
            case StartAt.AfterMessages(var seen):
                return await AfterAsync(new(seen, MessageFrontier.Empty), stop)
                    .ConfigureAwait(false);
            case StartAt.AfterCursor(var text):
                var cursor = CursorFormat.Decode(topic.Id, text);
                var resumed = topic.Name.IsInMemory
                    ? await ResumeInMemoryAsync(cursor, stop).ConfigureAwait(false)
                    : await ResumeAsync(cursor, stop).ConfigureAwait(false);
                return resumed with { IsResumed = resumed.Cursor is not null };
            default:
                return new(default(MessageOffset));
        }
    }

    private Task<ReadStart> ResumeAsync(CursorContent cursor, CancellationToken stop) =>
        cursor switch
        {
            CursorContent.Local local => AtAsync(local, stop),
            CursorContent.Folded folded => UnfoldAsync(folded, stop),
            CursorContent.Placed placed => AfterAsync(placed.Named, stop),
            _ => AfterAsync((CursorContent.Portable)cursor, stop),
        };

    /// <summary>
    /// The issuing store knows exactly what the reader has missed. Another node can vouch for the
    /// rest only while it holds an entry that the reader has passed, because the oldest entries
    /// expire first. A restart of the issuer may have destroyed entries that no peer had yet.
    /// </summary>
    private async Task<ReadStart> ResumeInMemoryAsync(CursorContent cursor, CancellationToken stop)
    {
        var placed = cursor as CursorContent.Placed;
        var place = placed?.Place ?? (cursor as CursorContent.Folded)?.Place
            ?? cursor as CursorContent.Local;
        if (place is not null && await IsValidHereAsync(place, stop).ConfigureAwait(false))
        {
            var named = placed?.Named
                ?? (await ResumeAsync(cursor, stop).ConfigureAwait(false)).Cursor;
            return new(place.Offset, named) { IsFromOffset = true };
        }

        if (cursor is CursorContent.Local)
        {
            catchUp.WarnOfRepeats();
            cursor = CursorContent.Portable.Empty;
        }

        var start = await ResumeAsync(cursor, stop).ConfigureAwait(false);
        if (start.Offset.Messages == 0)
        {
            if (await reader.OutlineBeforeAsync(start.Offset.Position + 1, 1, stop)
                .ConfigureAwait(false) is not [var passed])
            {
                return start with { MayHaveMissed = true };
            }

            // The empty positions after that entry stand for entries that never arrived.
            start = start with { Offset = new(passed.Position, 0) };
        }

        // This node may have delivered an entry earlier than the issuer, and deleted it already.
        var (seen, reported) = (start.Cursor!.Seen, start.Cursor.Reported);
        var deleted = await frontiers.DeletedBeyondAsync(seen, stop).ConfigureAwait(false);
        return start with
        {
            IsFromOffset = true,
            MayHaveMissed = placed is null || placed.Node == frontiers.Node
                || !deleted.Except(reported).IsEmpty,
        };
    }

    private async Task<ReadStart> AfterAsync(CursorContent.Portable given, CancellationToken stop)
    {
        var cursor = await frontiers.Branches.VerifyAsync(given, [], stop).ConfigureAwait(false);
        if (cursor.Seen.LogCount < given.Seen.LogCount)
        {
            catchUp.WarnOfOtherBranch();
        }

        var after = await frontiers.LocateAsync(cursor.Seen, MessageRange.AllBuckets, stop)
            .ConfigureAwait(false);
        var covered = await reader.FindAsync(after + 1, stop).ConfigureAwait(false) is { } next
            ? ReadStart.CountCovered(cursor.Seen, LogKey.Of(next.Header.Log), next)
            : 0;
        return new(new(after, covered), cursor);
    }

    private async Task<ReadStart> UnfoldAsync(CursorContent.Folded cursor, CancellationToken stop)
    {
        var old = await frontiers.UnfoldAsync(cursor.Old, stop).ConfigureAwait(false);
        if (MayRepeat() && await IsValidHereAsync(cursor.Place, stop).ConfigureAwait(false))
        {
            var offset = cursor.Place.Offset;
            var before = await frontiers.HeldBeforeAsync(offset, stop).ConfigureAwait(false);
            var all = JoinWith(before);
            var kept = await frontiers.Branches.VerifyAsync(all, [], stop).ConfigureAwait(false);
            return kept.Seen.LogCount == all.Seen.LogCount
                ? new(offset, kept) { IsFromOffset = true }
                : await AfterAsync(all, stop).ConfigureAwait(false);
        }

        if (old.Unproven > 0)
        {
            await catchUp.WaitAsync(stop).ConfigureAwait(false);
            old = await frontiers.UnfoldAsync(cursor.Old, stop).ConfigureAwait(false);
        }

        if (MayRepeat())
        {
            catchUp.WarnOfRepeats();
        }

        return await AfterAsync(JoinWith(MessageFrontier.Empty), stop).ConfigureAwait(false);

        bool MayRepeat() => old.Unproven > 0 || cursor.IsPartial;

        CursorContent.Portable JoinWith(MessageFrontier more) =>
            cursor.Named.Union(new(old.Seen.Union(more), old.Reported) { Anchors = old.Anchors });
    }

    private async Task<bool> IsValidHereAsync(CursorContent.Local place, CancellationToken stop)
    {
        try
        {
            await AtAsync(place, stop).ConfigureAwait(false);
            return true;
        }
        catch (GossipException e)
            when (e.Code is GossipErrorCodes.CursorOtherNode or GossipErrorCodes.PositionAhead)
        {
            return false;
        }
    }

    private async Task<ReadStart> AtAsync(CursorContent.Local cursor, CancellationToken stop)
    {
        if ((await reader.HistoryAsync(stop).ConfigureAwait(false)).Id != cursor.Store)
        {
            throw new GossipException(
                "cursor-other-node",
                $"The cursor is valid only on the node that issued it, because '{topic.Name}' has "
                + $"too many logs for a cursor of {CursorFormat.LengthMax} characters. Continue "
                + "on that node, or start here at a time.");
        }

        await reader.CheckAsync(topic.Name, cursor.Offset.Position, stop).ConfigureAwait(false);
        if (cursor.Anchor is { } last
            && await PlaceAnchor.ReadAsync(reader, last.Position, stop).ConfigureAwait(false)
                is { } held
            && held != last)
        {
            throw new GossipException(
                "position-ahead",
                $"The cursor names a position in '{topic.Name}' that now holds another entry, "
                + "because this node was started from a disk image or a snapshot. Start at a time "
                + "before that image was made. Messages may be delivered again.");
        }

        return new(cursor.Offset);
    }

    private async Task<MessageOffset> BeforeEndAsync(int messages, CancellationToken stop)
    {
        var before = reader.Newest + 1;
        while (messages > 0)
        {
            var entries = await reader
                .OutlineBeforeAsync(before, Math.Min(messages, reader.PageEntries), stop)
                .ConfigureAwait(false);
            if (entries.IsEmpty)
            {
                break;
            }

            foreach (var entry in entries)
            {
                (before, messages) = (entry.Position, messages - entry.Messages);
                if (messages <= 0)
                {
                    // Erased messages do not count, but keep their places.
                    var stored = messages == 0
                        ? null
                        : await reader.FindAsync(before, stop).ConfigureAwait(false);
                    return new(before - 1, stored is { IsPartlyErased: true }
                        ? FindPlace(stored, -messages)
                        : -messages);
                }
            }
        }

        return new(before - 1, 0);

        static int FindPlace(Entry entry, int number) => entry.PayloadsInPlace.Index()
            .Where(place => !place.Item.IsErased).ElementAtOrDefault(number).Index;
    }
}
