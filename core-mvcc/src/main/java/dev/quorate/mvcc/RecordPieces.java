/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.DeferredRecords;
import dev.quorate.mvcc.index.MissingRecordException;
import java.util.function.Predicate;

/**
 * Reads measured records again, piece by piece. It holds no view of the index or of storage between two pieces, so a
 * slow client delays no compaction, defragmentation or installation of a snapshot. Records never change; the read fails
 * only if one of them was superseded and then compacted.
 */
final class RecordPieces implements DeferredRecords {
    /** Finds the records in any later state of the store. */
    interface Cursor {
        /**
         * Passes the remaining records to a receiver, until it returns false. The next call begins with that record.
         *
         * @throws MissingRecordException if a record was compacted
         */
        void read(PublishedView view, RecordReader records, Predicate<Bytes> receiver);
    }

    private final MvccStore store;
    private final Cursor cursor;
    private final int size;
    private final long lengthBytes;
    private long remainingBytes;
    private int sentOfRecord; // of the next record, with its tag and length

    RecordPieces(MvccStore store, Cursor cursor, RecordCollector measured) {
        this.store = store;
        this.cursor = cursor;
        size = measured.size();
        lengthBytes = measured.lengthBytes();
        remainingBytes = lengthBytes;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public long lengthBytes() {
        return lengthBytes;
    }

    @Override
    public Bytes next(int field, int bytesMax) {
        Piece piece = new Piece(field, (int) Math.min(bytesMax, remainingBytes));
        try {
            read(piece);
        } catch (StoreReplacedException e) {
            throw EtcdError.TIMEOUT_WAIT_APPLIED_INDEX.exception(); // retryable for the client
        } catch (EtcdException e) {
            throw e;
        } catch (RuntimeException | Error e) {
            store.deferredReadFailed(e);
            throw e;
        }
        remainingBytes -= piece.bytes.length;
        return Bytes.wrap(piece.bytes);
    }

    private void read(Piece piece) {
        PublishedView view = store.readableView();
        try {
            cursor.read(view, new StorageRecordReader(view.storage()), piece);
        } catch (MissingRecordException e) {
            store.checkNotReplaced(view);
            if (store.compactRevision() < 0) {
                throw new IllegalStateException("record is missing from storage", e);
            }
            throw EtcdError.COMPACTED.exception();
        }
        if (piece.filled < piece.bytes.length) {
            throw EtcdError.COMPACTED.exception();
        }
    }

    private final class Piece implements Predicate<Bytes> {
        private final int tag;
        private final byte[] bytes;
        private final ProtoWriter prefix = new ProtoWriter(16);
        private int filled;

        Piece(int field, int length) {
            tag = field << 3 | 2;
            bytes = new byte[length];
        }

        /** Adds as much of a record as fits, and returns whether the record is complete. */
        @Override
        public boolean test(Bytes record) {
            prefix.reset();
            Bytes head = prefix.raw(tag).raw(record.length()).toBytes();
            copy(head, 0);
            copy(record, head.length());
            boolean complete = sentOfRecord == head.length() + record.length();
            if (complete) {
                sentOfRecord = 0;
            }
            return complete;
        }

        private void copy(Bytes part, int start) {
            int from = sentOfRecord - start;
            int count = Math.min(part.length() - from, bytes.length - filled);
            if (count > 0) {
                System.arraycopy(part.sharedArray(), part.sharedOffset() + from, bytes, filled, count);
                filled += count;
                sentOfRecord += count;
            }
        }
    }
}
