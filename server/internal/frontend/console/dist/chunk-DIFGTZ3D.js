import{e as o,f as r}from"./chunk-BWVEXA62.js";import"./chunk-HEOQWMKD.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
