import{e as o,f as r}from"./chunk-6ZJZV5VF.js";import"./chunk-K6VB6BR5.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
