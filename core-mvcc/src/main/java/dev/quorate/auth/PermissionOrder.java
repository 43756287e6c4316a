/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Permission;
import java.util.Arrays;
import java.util.List;

/**
 * Puts the permissions of a role in the same order as etcd.
 *
 * <p>etcd appends a permission and sorts the list by start key with Go's {@code sort.Sort}, which does not keep the
 * order of equal keys. The order decides which permission a later grant replaces, so all members of a cluster must
 * agree on it. Therefore this class takes the same decisions as Go: pattern-defeating quicksort with a median of three
 * and insertion sort for up to 12 elements.
 *
 * <p>The input is a sorted list with one more element at the end. For 50 elements or more, Go then moves that element
 * to its place and does not reorder the list otherwise. Go also has a heapsort for long runs of bad pivots, which such
 * lists do not cause. Source: Go 1.26, package {@code sort}; algorithm: https://arxiv.org/abs/2106.05123.
 */
final class PermissionOrder {
    private static final int INSERTION_SORT = 12;
    private static final int ONE_MOVE = 50;

    private final Permission[] items;

    /** Whether the last partition exchanged elements. */
    private boolean exchanged;

    private PermissionOrder(Permission[] items) {
        this.items = items;
    }

    /** Returns the sorted list {@code permissions} with {@code added} where etcd has it. */
    static List<Permission> add(List<Permission> permissions, Permission added) {
        Permission[] items = Arrays.copyOf(permissions.toArray(new Permission[0]), permissions.size() + 1);
        items[permissions.size()] = added;
        new PermissionOrder(items).sort(0, items.length);
        return List.of(items);
    }

    private void sort(int from, int to) {
        int start = from;
        int end = to;
        boolean balanced = true;
        boolean partitioned = true;
        while (end - start > INSERTION_SORT && end - start < ONE_MOVE) {
            if (!balanced) {
                scatter(start, end - start);
            }
            int quarter = (end - start) / 4;
            int pivot = median(start + quarter, start + 2 * quarter, start + 3 * quarter);
            if (balanced && partitioned && isSorted(start, end)) {
                return;
            }
            if (start > 0 && !less(start - 1, pivot)) {
                start = partition(start, end, pivot, true) + 1;
                continue;
            }
            int middle = partition(start, end, pivot, false);
            partitioned = !exchanged;
            int left = middle - start;
            int right = end - middle;
            balanced = Math.min(left, right) >= (end - start) / 8;
            if (left < right) {
                sort(start, middle);
                start = middle + 1;
            } else {
                sort(middle + 1, end);
                end = middle;
            }
        }
        insertionSort(start, end);
    }

    private void insertionSort(int start, int end) {
        for (int sorted = start + 1; sorted < end; sorted++) {
            for (int at = sorted; at > start && less(at, at - 1); at--) {
                swap(at, at - 1);
            }
        }
    }

    /**
     * Moves the elements less than the pivot to the front, followed by the pivot. With {@code equal}, no element is
     * less than the pivot, and those equal to it move to the front.
     *
     * @return the new index of the pivot, or with {@code equal} the last index of the front part
     */
    private int partition(int start, int end, int pivot, boolean equal) {
        swap(start, pivot);
        int low = start + 1;
        int high = end - 1;
        exchanged = false;
        while (true) {
            while (low <= high && isFront(low, start, equal)) {
                low++;
            }
            while (low <= high && !isFront(high, start, equal)) {
                high--;
            }
            if (low > high) {
                break;
            }
            swap(low++, high--);
            exchanged = true;
        }
        if (!equal) {
            swap(start, high);
        }
        return high;
    }

    private boolean isFront(int at, int pivot, boolean equal) {
        return equal ? !less(pivot, at) : less(at, pivot);
    }

    /** Exchanges the three middle elements with pseudorandom ones, after a partition with very unequal parts. */
    private void scatter(int start, int length) {
        int mask = (Integer.highestOneBit(length) << 1) - 1;
        long random = length;
        int middle = length / 4 * 2;
        for (int at = middle - 1; at <= middle + 1; at++) {
            random ^= random << 13;
            random ^= random >>> 7;
            random ^= random << 17;
            int other = (int) random & mask;
            swap(start + at, start + (other >= length ? other - length : other));
        }
    }

    private int median(int first, int second, int third) {
        int low = less(second, first) ? second : first;
        int high = low == first ? second : first;
        int middle = less(third, high) ? third : high;
        return less(middle, low) ? low : middle;
    }

    private boolean isSorted(int start, int end) {
        for (int at = start + 1; at < end; at++) {
            if (less(at, at - 1)) {
                return false;
            }
        }
        return true;
    }

    private boolean less(int one, int other) {
        return key(one).compareTo(key(other)) < 0;
    }

    private Bytes key(int at) {
        return items[at].range().key();
    }

    private void swap(int one, int other) {
        Permission kept = items[one];
        items[one] = items[other];
        items[other] = kept;
    }
}
